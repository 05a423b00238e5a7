namespace Broker.Simulation.Tests.Worlds.Corruption;

public enum Shutdown
{
    Clean,
    Kill,
    PowerLoss,
}
