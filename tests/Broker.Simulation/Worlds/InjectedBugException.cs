namespace Broker.Simulation.Worlds;

/// <summary>Stands for a bug in the code of one replica.</summary>
/// <param name="mayEndBroker">It is thrown by a disk operation, which may be part of work that all logs share.</param>
internal sealed class InjectedBugException(bool mayEndBroker) : Exception("an injected bug")
{
    public bool MayEndBroker => mayEndBroker;
}
