using System.Globalization;
using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Configs;

/// <summary>
/// Shows brokers' settings, and changes those that can be changed while brokers run (KIP-226), of one broker or of all.
/// Any thread.
/// </summary>
public sealed class BrokerConfigClient : IBrokerConfigClient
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
    /// Changes single settings; what is not named stays. On return they are written down, and the brokers follow within
    /// moments.
    /// </summary>
    /// <param name="broker">Null for all brokers that have no value of their own.</param>
    /// <param name="configs">What they are to be.</param>
    /// <param name="deleted">Those that go back to what they would be without this.</param>
    /// <param name="token">Ends the wait; the change may be made all the same.</param>
    /// <exception cref="RequestException">
    /// It was refused, and nothing was changed; or, with <see cref="ErrorCode.RequestTimedOut"/>, what came of it is
    /// not known.
    /// </exception>
    /// <exception cref="UnreachableException">The connection broke on the way; the change may have been
    /// made.</exception>
    public Task AlterAsync(
        BrokerId? broker,
        IReadOnlyDictionary<string, string?> configs,
        IReadOnlyCollection<string> deleted,
        CancellationToken token = default) => _changes.AlterAsync(
            ConfigChanges.BrokerResource, NameOf(broker), Told(broker), configs, deleted, token);

    /// <summary>What a broker goes by, by name; for null, what is set on all brokers and nothing else.</summary>
    /// <exception cref="RequestException">There is no such broker, or it can't tell just now.</exception>
    /// <exception cref="UnreachableException">The broker does not answer; nobody else knows.</exception>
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
