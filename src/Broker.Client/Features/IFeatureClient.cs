namespace Broker.Client.Features;

/// <inheritdoc cref="FeatureClient"/>
public interface IFeatureClient
{
    /// <inheritdoc cref="FeatureClient.DescribeAsync"/>
    Task<FeatureDescription> DescribeAsync(CancellationToken token = default);

    /// <inheritdoc cref="FeatureClient.RaiseAsync"/>
    Task RaiseAsync(int level, CancellationToken token = default);
}
