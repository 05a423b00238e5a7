namespace Broker.Testing.Faults;

/// <summary>The faults of several brokers, which end together.</summary>
internal sealed class FaultGroup(List<IDisposable> faults) : IDisposable
{
    public void Dispose() => faults.ForEach(fault => fault.Dispose());
}
