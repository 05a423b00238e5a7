using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Simulation.Clients;
using Broker.Simulation.Worlds.Sites;

namespace Broker.Simulation.Worlds.Disasters.Applications;

/// <summary>
/// Finds leaders and coordinators for a client that has the addresses of all sites. It stays at a site while that
/// responds, and ignores the cluster id, as stock clients do. One request at a time; null means no response.
/// </summary>
/// <param name="knowsEpochs">It ignores a leader of an older epoch than it has seen (KIP-320).</param>
internal sealed class Router(BucketWorld world, string name, bool knowsEpochs)
{
    private const int FailuresPerSite = 3;
    private const int MaxBackoffMs = 1000;

    private static readonly HashSet<ErrorCode> Retriable =
    [
        .. TransferLog.Later, ErrorCode.FencedLeaderEpoch, ErrorCode.UnknownLeaderEpoch, ErrorCode.LeaderNotAvailable,
        ErrorCode.OffsetNotAvailable, ErrorCode.UnstableOffsetCommit,
    ];

    private readonly Dictionary<Site, KafkaClient> _clients = [];
    private readonly Dictionary<TopicPartition, SiteMachine> _leaders = [];
    private readonly Dictionary<TopicPartition, int> _epochs = [];
    private readonly Dictionary<sbyte, SiteMachine> _coordinators = [];
    private int _failures;

    public string Name => name;

    public bool KnowsEpochs => knowsEpochs;

    /// <summary>The process in which the application runs.</summary>
    public KafkaClient Process => field ??= ClientOf(world.Sites[0]);

    /// <summary>The cluster that has sent the last response. Only the checks use it.</summary>
    public ClusterId Responder { get; private set; }

    /// <summary>The last <see cref="RetryAsync"/> needed several attempts, of which any may have had effect.</summary>
    public bool HasRetried { get; private set; }

    /// <summary>Why the client does not get on; null if its last request had a final response.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>The leader epoch to send with a request, or -1.</summary>
    public int EpochOf(TopicPartition partition) => knowsEpochs ? _epochs.GetValueOrDefault(partition, -1) : -1;

    /// <summary>Repeats an attempt, with new routes, until it succeeds or has an error that is not retriable.</summary>
    public async Task<ErrorCode> RetryAsync(Func<Task<ErrorCode?>> attempt)
    {
        HasRetried = false;
        for (int backoff = 50; ; backoff = Math.Min(2 * backoff, MaxBackoffMs))
        {
            ErrorCode? error = await attempt();
            if (error is { } final && !Retriable.Contains(final))
            {
                Obstacle = null;
                return final;
            }

            (HasRetried, Obstacle) = (true, error?.ToString() ?? Obstacle ?? "no response");
            _leaders.Clear();
            _coordinators.Clear();
            await Process.PauseAsync(backoff);
        }
    }

    /// <param name="request">Called once the leader and its epoch are known.</param>
    public async Task<T?> ToLeaderAsync<T>(TopicPartition partition, Func<IRequestFor<T>> request, short version)
        where T : class, IResponse, new() =>
        await FindLeaderAsync(partition) is { } leader ? await SendAsync(leader, request(), version) : null;

    /// <summary>The client's name is its group id.</summary>
    public Task<T?> ToGroupAsync<T>(IRequestFor<T> request, short version)
        where T : class, IResponse, new() => ToCoordinatorAsync(0, request, version);

    /// <summary>The client's name is its transactional id.</summary>
    public Task<T?> ToTransactionAsync<T>(IRequestFor<T> request, short version)
        where T : class, IResponse, new() => ToCoordinatorAsync(1, request, version);

    public async Task<T?> ToAnyAsync<T>(IRequestFor<T> request, short version)
        where T : class, IResponse, new() => (await BootstrapAsync(request, version)).Response;

    private async Task<T?> ToCoordinatorAsync<T>(sbyte kind, IRequestFor<T> request, short version)
        where T : class, IResponse, new()
    {
        if (!_coordinators.ContainsKey(kind)
            && await BootstrapAsync(new FindCoordinatorRequest { Key = name, KeyType = kind }, 3)
                is (var site, { ErrorCode: ErrorCode.None } found))
        {
            _coordinators[kind] = site.Host(found.NodeId);
        }

        return _coordinators.TryGetValue(kind, out SiteMachine? host) ? await SendAsync(host, request, version) : null;
    }

    private async Task<SiteMachine?> FindLeaderAsync(TopicPartition partition)
    {
        if (_leaders.TryGetValue(partition, out SiteMachine? known))
            return known;

        var request = new MetadataRequest { Topics = new(), AllowAutoTopicCreation = false };
        request.Topics.Add().Name = partition.Topic;
        (Site site, MetadataResponse? response) = await BootstrapAsync(request, 12);
        if (response?.Topics[0].Partitions.FirstOrDefault(each => each.PartitionIndex == partition.Partition)
            is not { } found || found.LeaderId == BrokerId.None)
        {
            return null;
        }

        if (found.LeaderEpoch < EpochOf(partition))
        {
            Obstacle = $"the leader epoch {found.LeaderEpoch} of {partition}, after {EpochOf(partition)}";

            // Like an unreachable one, a site with outdated metadata is given up in time.
            _failures++;
            return null;
        }

        _epochs[partition] = found.LeaderEpoch;
        return _leaders[partition] = site.Host(found.LeaderId);
    }

    private async Task<(Site Site, T? Response)> BootstrapAsync<T>(IRequestFor<T> request, short version)
        where T : class, IResponse, new()
    {
        Site site = world.Sites[_failures / FailuresPerSite % world.Sites.Count];
        T? response = await SendAsync(world.OneOf(site.Hosts), request, version);
        _failures += response is null ? 1 : 0;
        return (site, response);
    }

    private async Task<T?> SendAsync<T>(SiteMachine host, IRequestFor<T> request, short version)
        where T : class, IResponse, new()
    {
        T? response = await ClientOf(host.Site).TryAskAsync(host.Id, request, version);
        if (response is not null)
            Responder = host.Group?.Image.ClusterId ?? default;
        return response;
    }

    private KafkaClient ClientOf(Site site) => _clients.TryGetValue(site, out KafkaClient? client)
        ? client
        : _clients[site] = new KafkaClient(name, site.ClientNetwork, site.Ids, world.Findings);
}
