using Broker.Model;

namespace Broker.Client.Moving;

/// <inheritdoc cref="DrainMarks"/>
public interface IDrainMarks
{
    /// <inheritdoc cref="DrainMarks.SetAsync"/>
    Task SetAsync(BrokerId broker, bool isDraining, CancellationToken token = default);

    /// <inheritdoc cref="DrainMarks.FindAsync"/>
    Task<IReadOnlySet<BrokerId>> FindAsync(IReadOnlyList<BrokerDescription> brokers, CancellationToken token = default);
}
