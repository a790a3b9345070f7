module muster.invalid/muster

go 1.19
