module pick

go 1.19

require muster.invalid/muster v0.0.0

replace muster.invalid/muster => ../../src/go
