using Broker.Model;

namespace Broker.Client.Moving;

/// <inheritdoc cref="DrainMarks"/>
public interface IDrainMarks
{
    /// <inheritdoc cref="DrainMarks.SetAsync"/>
    Task SetAsync(BrokerId broker, bool isDraining, CancellationToken token = default);

    /// <inheritdoc cref="DrainMarks.FindAsync"/>
    Task<IReadOnlySet<BrokerId>> FindAsync(IReadOnlyList<BrokerDescription> brokers, CancellationToken token = default);

    /// <inheritdoc cref="DrainMarks.DrainAsync"/>
    Task DrainAsync(BrokerId broker, Action<int>? progress = null, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(DrainAsync)}.");

    /// <inheritdoc cref="DrainMarks.PreviewAsync"/>
    Task<DrainPreview> PreviewAsync(BrokerId broker, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(PreviewAsync)}.");

    /// <inheritdoc cref="DrainMarks.CancelAsync"/>
    Task CancelAsync(BrokerId broker, CancellationToken token = default) => SetAsync(broker, false, token);
}
