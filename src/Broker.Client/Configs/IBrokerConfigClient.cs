using Broker.Model;

namespace Broker.Client.Configs;

/// <inheritdoc cref="BrokerConfigClient"/>
public interface IBrokerConfigClient
{
    /// <inheritdoc cref="BrokerConfigClient.AlterAsync"/>
    Task AlterAsync(
        BrokerId? broker,
        IReadOnlyDictionary<string, string?> configs,
        IReadOnlyCollection<string> deleted,
        CancellationToken token = default);

    /// <inheritdoc cref="BrokerConfigClient.DescribeAsync"/>
    Task<IReadOnlyList<BrokerConfig>> DescribeAsync(BrokerId? broker, CancellationToken token = default);
}
