# The model that the owners of docs/guides/joint-networks.md agree on. It is not applied, but proposed:
#   murmur network propose north.json south.json west.json --model manifests/joint/digits.yaml --out post.json
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: digits
spec:
  network: post
  architecture:
    preset: mlp
  learning:
    optimizer:
      learningRate: "0.1"
  versions:
    everyAge: 500
  data:
    partition: own
    split: # of an owner's 599 rows, 119 are left for training
      testRows: 400
      validationRows: 80
    schema:
      classes: ["0", "1", "2", "3", "4", "5", "6", "7", "8", "9"]
      columns: # 8 x 8 pixels from 0 to 16
        - { name: p1, factor: "0.0625" }
        - { name: p2, factor: "0.0625" }
        - { name: p3, factor: "0.0625" }
        - { name: p4, factor: "0.0625" }
        - { name: p5, factor: "0.0625" }
        - { name: p6, factor: "0.0625" }
        - { name: p7, factor: "0.0625" }
        - { name: p8, factor: "0.0625" }
        - { name: p9, factor: "0.0625" }
        - { name: p10, factor: "0.0625" }
        - { name: p11, factor: "0.0625" }
        - { name: p12, factor: "0.0625" }
        - { name: p13, factor: "0.0625" }
        - { name: p14, factor: "0.0625" }
        - { name: p15, factor: "0.0625" }
        - { name: p16, factor: "0.0625" }
        - { name: p17, factor: "0.0625" }
        - { name: p18, factor: "0.0625" }
        - { name: p19, factor: "0.0625" }
        - { name: p20, factor: "0.0625" }
        - { name: p21, factor: "0.0625" }
        - { name: p22, factor: "0.0625" }
        - { name: p23, factor: "0.0625" }
        - { name: p24, factor: "0.0625" }
        - { name: p25, factor: "0.0625" }
        - { name: p26, factor: "0.0625" }
        - { name: p27, factor: "0.0625" }
        - { name: p28, factor: "0.0625" }
        - { name: p29, factor: "0.0625" }
        - { name: p30, factor: "0.0625" }
        - { name: p31, factor: "0.0625" }
        - { name: p32, factor: "0.0625" }
        - { name: p33, factor: "0.0625" }
        - { name: p34, factor: "0.0625" }
        - { name: p35, factor: "0.0625" }
        - { name: p36, factor: "0.0625" }
        - { name: p37, factor: "0.0625" }
        - { name: p38, factor: "0.0625" }
        - { name: p39, factor: "0.0625" }
        - { name: p40, factor: "0.0625" }
        - { name: p41, factor: "0.0625" }
        - { name: p42, factor: "0.0625" }
        - { name: p43, factor: "0.0625" }
        - { name: p44, factor: "0.0625" }
        - { name: p45, factor: "0.0625" }
        - { name: p46, factor: "0.0625" }
        - { name: p47, factor: "0.0625" }
        - { name: p48, factor: "0.0625" }
        - { name: p49, factor: "0.0625" }
        - { name: p50, factor: "0.0625" }
        - { name: p51, factor: "0.0625" }
        - { name: p52, factor: "0.0625" }
        - { name: p53, factor: "0.0625" }
        - { name: p54, factor: "0.0625" }
        - { name: p55, factor: "0.0625" }
        - { name: p56, factor: "0.0625" }
        - { name: p57, factor: "0.0625" }
        - { name: p58, factor: "0.0625" }
        - { name: p59, factor: "0.0625" }
        - { name: p60, factor: "0.0625" }
        - { name: p61, factor: "0.0625" }
        - { name: p62, factor: "0.0625" }
        - { name: p63, factor: "0.0625" }
        - { name: p64, factor: "0.0625" }
