from tests.system.balancers import packages


def variables(options):
    return packages.variables(options.conda)
