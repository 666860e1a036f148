/** For a screen and for A4 or Letter. Marks and lines differ in more than their colour, so a grey print loses nothing. */
export const STYLE = `
*{box-sizing:border-box}
html{color:#1b1f24;background:#fff;font:15px/1.45 system-ui,"Segoe UI",Helvetica,Arial,sans-serif;-webkit-print-color-adjust:exact;print-color-adjust:exact}
body{max-width:60rem;margin:0 auto;padding:2rem 1.25rem 4rem;overflow-wrap:anywhere}
h1{font-size:1.9rem;line-height:1.2;margin:0 0 .3rem}
h2{font-size:1.35rem;margin:2.2rem 0 .6rem;padding-bottom:.25rem;border-bottom:2px solid #1b1f24}
h3{font-size:1.08rem;margin:1.6rem 0 .45rem}
h4{font-size:1rem;margin:1.1rem 0 .2rem}
h2,h3,h4{break-after:avoid}
p,ul{margin:.5rem 0;orphans:3;widows:3}
ul{padding-left:1.2rem}
td ul{margin:0}
code{font:.86em/1.35 ui-monospace,Menlo,Consolas,"DejaVu Sans Mono",monospace}
.setting{display:inline-block;margin-right:1.4em}
.note{color:#4a525c;font-size:.88rem;margin:.3rem 0}
div+.note,table+.note{break-before:avoid}
.box{border:1px solid #b9c0c8;border-radius:4px;padding:.4rem 1rem;margin:1rem 0;break-inside:avoid}
.box h3{margin-top:.5rem}
.box tr:last-child>*{border:0}
.box.gaps{border:2px solid #9a4a00}
.wide{overflow-x:auto}
table{border-collapse:collapse;width:100%;margin:.5rem 0;font-size:.92rem}
th,td{text-align:left;vertical-align:top;padding:.26rem .8rem .26rem 0;border-bottom:1px solid #dde1e6;overflow:hidden}
th:last-child,td:last-child{padding-right:0}
thead th{border-bottom:1px solid #1b1f24;vertical-align:bottom;overflow-wrap:normal}
tr,figure,.together{break-inside:avoid}
.facts th{width:12rem;font-weight:600}
.number{text-align:right;white-space:nowrap;font-variant-numeric:tabular-nums}
.name{width:11rem;min-width:7rem}
.number+.text{padding-left:.8rem}
.picture{width:14rem;min-width:11rem;padding:0 0 0 .4rem}
td.picture{vertical-align:middle}
th.picture text{font-size:13px}
.total td{font-weight:600;border-top:1px solid #1b1f24}
.interval{color:#4a525c;font-weight:400}
sup{font-weight:400;line-height:0;padding-left:.1em}
.mark{display:inline-block;font-size:.72rem;font-weight:600;line-height:1.5;padding:0 .45em;margin-right:.3em;border:1px solid;border-radius:3px;white-space:nowrap;vertical-align:.12em}
.number .mark{margin:0}
.proven{color:#fff;background:#17603a;border-color:#17603a}
.measured{color:#124a85;background:#e8f0fa}
.stated{color:#7d3f00;border-style:dashed}
figure{margin:.8rem 0}
figcaption{margin-top:.2rem;color:#4a525c;font-size:.88rem}
svg{display:block;width:100%;height:auto}
svg text{fill:#3a424c;font-size:10px;font-weight:400}
.grid{fill:none;stroke:#dde1e6}
.axis{fill:none;stroke:#6b7480}
.first{fill:none;stroke:#124a85;stroke-width:1.8}
.second{fill:none;stroke:#b35c00;stroke-width:1.3}
.line.second{stroke-dasharray:5 3}
.first.dot,.counted{fill:#124a85}
.second.dot{fill:#fff}
.partly{fill:#9db8d6}
.absent{fill:#eceff2}
.chosen{fill:none;stroke:#1b1f24;stroke-dasharray:2 3}
@page{margin:17mm 16mm;@bottom-right{content:"Page " counter(page) " of " counter(pages);font:8pt sans-serif;color:#4a525c}}
@media print{html{font-size:9.4pt}body{max-width:none;padding:0}.wide{overflow:visible}#appendix{break-before:page}}
@media screen and (max-width:40rem){.facts th{width:7rem}.facts .mark{white-space:normal}}
`;
