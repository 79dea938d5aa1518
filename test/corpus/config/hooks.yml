hooks:
  - name=ops,url=https://example.com/a?b=c,format=slack,event=node-down
  - exec=/bin/page,event=none,template={"a":{{text}},"b":1}
