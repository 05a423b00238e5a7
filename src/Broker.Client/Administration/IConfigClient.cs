using Broker.Protocol.Admin.Health;

namespace Broker.Client.Administration;

/// <summary>
/// The configs of topics, groups, brokers and their loggers. Brokers and loggers are named by broker id; the empty
/// broker name is the cluster-wide default. Thread-safe.
/// </summary>
public interface IConfigClient
{
    /// <summary>The names of the resources of one type, sorted.</summary>
    Task<IReadOnlyList<string>> ListResourcesAsync(ConfigResourceType type, CancellationToken token = default);

    /// <summary>All effective configs of a resource, including defaults, sorted by name.</summary>
    Task<IReadOnlyList<ConfigEntry>> DescribeAsync(
        ConfigResourceType type, string name, CancellationToken token = default);

    /// <summary>Sets these configs and keeps all others. A null value resets a config to its default.</summary>
    /// <exception cref="RequestException">The change was rejected. After a timeout, its result is unknown.</exception>
    Task AlterAsync(
        ConfigResourceType type,
        string name,
        IReadOnlyDictionary<string, string?> configs,
        CancellationToken token = default);

    /// <summary>Sets these configs and resets all others to their defaults, atomically.</summary>
    /// <exception cref="RequestException">The change was rejected. After a timeout, its result is unknown.</exception>
    Task ReplaceAsync(
        ConfigResourceType type,
        string name,
        IReadOnlyDictionary<string, string?> configs,
        CancellationToken token = default);

    /// <summary>
    /// Returns the brokers that may lack a change of configs, policies or protections that was made before this call.
    /// </summary>
    /// <exception cref="RequestException">With <c>UnsupportedVersion</c> if the cluster cannot check this.</exception>
    Task<UnconfirmedBrokers> ListUnconfirmedBrokersAsync(CancellationToken token = default);
}
