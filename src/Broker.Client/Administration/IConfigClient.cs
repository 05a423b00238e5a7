using Broker.Protocol.Admin.Health;

namespace Broker.Client.Administration;

/// <inheritdoc cref="ConfigClient"/>
public interface IConfigClient
{
    /// <inheritdoc cref="ConfigClient.ListResourcesAsync"/>
    Task<IReadOnlyList<string>> ListResourcesAsync(ConfigResourceType type, CancellationToken token = default);

    /// <inheritdoc cref="ConfigClient.DescribeAsync"/>
    Task<IReadOnlyList<ConfigEntry>> DescribeAsync(
        ConfigResourceType type, string name, CancellationToken token = default);

    /// <inheritdoc cref="ConfigClient.AlterAsync"/>
    Task AlterAsync(
        ConfigResourceType type,
        string name,
        IReadOnlyDictionary<string, string?> configs,
        CancellationToken token = default);

    /// <inheritdoc cref="ConfigClient.ReplaceAsync"/>
    Task ReplaceAsync(
        ConfigResourceType type,
        string name,
        IReadOnlyDictionary<string, string?> configs,
        CancellationToken token = default);

    /// <inheritdoc cref="ConfigClient.ListUnconfirmedBrokersAsync"/>
    Task<UnconfirmedBrokers> ListUnconfirmedBrokersAsync(CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ListUnconfirmedBrokersAsync)}.");
}
