using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Features;

/// <summary>
/// Describes and raises the cluster's feature level (KIP-584). The level limits brokers to the formats that all of them
/// support, which makes rolling upgrades safe. Thread-safe.
/// </summary>
internal sealed class FeatureClient
{
    public const string Feature = "broker.version";

    private const sbyte UpOnly = 1;

    private readonly ClientOptions _options;
    private readonly ConnectionPool _pool;
    private readonly AdminClient _admin;

    internal FeatureClient(ClientOptions options, ConnectionPool pool, AdminClient admin)
    {
        _options = options;
        _pool = pool;
        _admin = admin;
    }

    /// <summary>Returns the finalized level, and the levels that each live broker supports.</summary>
    /// <exception cref="UnreachableException">A broker that is listed as alive does not respond.</exception>
    public async Task<FeatureDescription> DescribeAsync(CancellationToken token = default)
    {
        ClusterDescription cluster = await _admin.DescribeClusterAsync(token).ConfigureAwait(false);
        List<BrokerLevels> brokers = [];
        (long Epoch, int? Level) finalized = (-1, null);
        foreach (BrokerDescription broker in cluster.Brokers)
        {
            ApiVersionsResponse answer = await AskAsync(broker.Address, token).ConfigureAwait(false);
            ApiVersionsResponse.SupportedFeatureKey? supported =
                answer.SupportedFeatures.FirstOrDefault(feature => feature.Name == Feature);
            brokers.Add(new BrokerLevels(broker.Id, supported?.MinVersion, supported?.MaxVersion));
            ApiVersionsResponse.FinalizedFeatureKey? level =
                answer.FinalizedFeatures.FirstOrDefault(feature => feature.Name == Feature);
            if (level is not null && answer.FinalizedFeaturesEpoch > finalized.Epoch)
            {
                finalized = (answer.FinalizedFeaturesEpoch, level.MaxVersionLevel);
            }
        }

        return new FeatureDescription(finalized.Level, brokers);
    }

    /// <summary>
    /// Raises the finalized level, which cannot be lowered again. Does nothing if the cluster has that level.
    /// </summary>
    /// <exception cref="RequestException">
    /// The request was rejected, and nothing changed. After <see cref="ErrorCode.RequestTimedOut"/>, the result is
    /// unknown.
    /// </exception>
    /// <exception cref="UnreachableException">The connection failed; the level may have been raised.</exception>
    public async Task RaiseAsync(int level, CancellationToken token = default)
    {
        UpdateFeaturesRequest request = new() { TimeoutMs = (int)(_options.RequestTimeout.TotalMilliseconds * 0.8) };
        UpdateFeaturesRequest.FeatureUpdateKey update = request.FeatureUpdates.Add();
        update.Feature = Feature;
        update.MaxVersionLevel = checked((short)level);
        update.UpgradeType = UpOnly;
        UpdateFeaturesResponse response = await _admin.TellAsync(request, token).ConfigureAwait(false);
        AdminClient.ThrowIfFailed(
            response.ErrorCode, $"the feature level was not raised to {level}", response.ErrorMessage);
    }

    /// <summary>Throws if the cluster is below the <see cref="LevelFloor"/>.</summary>
    /// <param name="failed">Begins the message of the error.</param>
    public async Task RequireFloorAsync(string failed, CancellationToken token)
    {
        BrokerConnection connection = await _admin.ConnectToControllerAsync(token).ConfigureAwait(false);
        await LevelFloor.RequireAsync(connection, failed, _options.RequestTimeout, token).ConfigureAwait(false);
    }

    private async Task<ApiVersionsResponse> AskAsync(HostAndPort address, CancellationToken token)
    {
        BrokerConnection connection = await _pool.GetAsync(address, token).ConfigureAwait(false);
        ApiVersionsResponse response = await connection
            .SendAsync(VersionTable.Request(), _options.RequestTimeout, token)
            .ConfigureAwait(false);
        AdminClient.ThrowIfFailed(response.ErrorCode, $"{address} did not report its feature levels", null);
        return response;
    }
}
