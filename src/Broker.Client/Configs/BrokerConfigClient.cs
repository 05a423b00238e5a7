using System.Globalization;
using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Configs;

/// <summary>
/// Describes broker configs, and changes the dynamic ones for one broker or the whole cluster (KIP-226). Thread-safe.
/// </summary>
internal sealed class BrokerConfigClient
{
    private readonly ClientOptions _options;
    private readonly ConnectionPool _pool;
    private readonly AdminClient _admin;
    private readonly ConfigChanges _changes;

    internal BrokerConfigClient(ClientOptions options, ConnectionPool pool, AdminClient admin)
    {
        _options = options;
        _pool = pool;
        _admin = admin;
        _changes = new ConfigChanges(admin);
    }

    /// <summary>
    /// Sets or removes dynamic configs, and keeps all others. The change is committed on return, and reaches all
    /// brokers moments later.
    /// </summary>
    /// <param name="broker">The broker to change, or null for the cluster-wide default.</param>
    /// <param name="configs">The values to set.</param>
    /// <param name="deleted">
    /// The names of the configs to remove, so that the next <see cref="BrokerConfigSource"/> applies.
    /// </param>
    /// <param name="token">Cancels the wait; the change may still be made.</param>
    /// <exception cref="RequestException">
    /// The request was rejected, and nothing changed. After <see cref="ErrorCode.RequestTimedOut"/>, the result is
    /// unknown.
    /// </exception>
    /// <exception cref="UnreachableException">The connection failed; the change may have been made.</exception>
    public Task AlterAsync(
        BrokerId? broker,
        IReadOnlyDictionary<string, string?> configs,
        IReadOnlyCollection<string> deleted,
        CancellationToken token = default) => _changes.AlterAsync(
            ConfigChanges.BrokerResource, NameOf(broker), Told(broker), configs, deleted, token);

    /// <summary>
    /// Returns a broker's effective configs, sorted by name. For null, returns only the cluster-wide dynamic defaults.
    /// </summary>
    /// <exception cref="RequestException">The broker returned an error.</exception>
    /// <exception cref="UnreachableException">
    /// The broker is unknown, down or unreachable. No other broker can report its configs.
    /// </exception>
    public async Task<IReadOnlyList<BrokerConfig>> DescribeAsync(BrokerId? broker, CancellationToken token = default)
    {
        DescribeConfigsRequest request = new();
        DescribeConfigsRequest.DescribeConfigsResource resource = request.Resources.Add();
        resource.ResourceType = ConfigChanges.BrokerResource;
        resource.ResourceName = NameOf(broker);
        resource.ConfigurationKeys = null;
        DescribeConfigsResponse response = broker is { } one
            ? await AskAsync(one, request, token).ConfigureAwait(false)
            : await _admin.AskAnyAsync(request, token).ConfigureAwait(false);
        DescribeConfigsResponse.DescribeConfigsResult result = response.Results.Single();
        AdminClient.ThrowIfFailed(
            result.ErrorCode, $"the configs of {Told(broker)} can't be described", result.ErrorMessage);
        return
        [
            .. result.Configs.OrderBy(config => config.Name, StringComparer.Ordinal).Select(config => new BrokerConfig(
                config.Name, config.Value, (BrokerConfigSource)config.ConfigSource, config.ReadOnly)),
        ];
    }

    private async Task<DescribeConfigsResponse> AskAsync(
        BrokerId broker, DescribeConfigsRequest request, CancellationToken token)
    {
        ClusterDescription cluster = await _admin.DescribeClusterAsync(token).ConfigureAwait(false);
        BrokerDescription found = cluster.Brokers.FirstOrDefault(one => one.Id == broker)
            ?? throw new UnreachableException($"broker {broker} is not running, or is not in this cluster");
        BrokerConnection connection = await _pool.GetAsync(found.Address, token).ConfigureAwait(false);
        return await connection.SendAsync(request, _options.RequestTimeout, token).ConfigureAwait(false);
    }

    private static string NameOf(BrokerId? broker) => broker?.Value.ToString(CultureInfo.InvariantCulture) ?? "";

    private static string Told(BrokerId? broker) => broker is { } one ? $"broker {one}" : "all brokers";
}
