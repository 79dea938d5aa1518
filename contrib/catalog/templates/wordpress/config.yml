name: WordPress
description: A website and blog, with MariaDB.
category: Websites
