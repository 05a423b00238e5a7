using System.Collections.Frozen;
using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Metadata;

/// <summary>
/// What the client knows of the cluster: asked for when something is missing or was found wrong, corrected by the
/// hints in error responses (KIP-951). Many callers that ask at once share one request. Any thread.
/// </summary>
internal sealed class MetadataCache
{
    private const int MaxClusterChanges = 3;

    private readonly ClientOptions _options;
    private readonly ClusterIdentity _cluster;
    private readonly IdentityCheck _identityCheck;
    private readonly MajoritySearch _anyBroker;
    private readonly Lock _lock = new();
    private readonly SortedSet<string> _topics = new(StringComparer.Ordinal);
    private ClusterSnapshot _current = ClusterSnapshot.Empty;
    private Task<ClusterSnapshot>? _refreshing;
    private long _lastStarted;
    private long _lastAdopted;
    private int _nextAsked;

    public MetadataCache(ClientOptions options)
    {
        _options = options;
        Time = new ClusterTime(options.Clock);
        _cluster = new ClusterIdentity(options);
        _identityCheck = new IdentityCheck(options, _cluster, this);
        Connections = CreatePool();
        _anyBroker = new MajoritySearch(options, Connections);
    }

    /// <summary>The client's shared connections. The client disposes them.</summary>
    public ConnectionPool Connections { get; }

    public ClusterSnapshot Current => Volatile.Read(ref _current);

    public ClusterTime Time { get; }

    /// <summary>Set by a host. Its task is complete unless the name is declared, and has yet to be created.</summary>
    public Func<string, Task> WhenDeclared { get; set; } = _ => Task.CompletedTask;

    /// <summary>Separate connections to the same cluster, which the caller disposes.</summary>
    public ConnectionPool CreatePool() => new(_options, _identityCheck);

    /// <summary>A snapshot that knows the topic, young enough.</summary>
    public async ValueTask<ClusterSnapshot> GetAsync(string topic, CancellationToken token)
    {
        ClusterSnapshot current = Current;
        if (current.Topics.ContainsKey(topic)
            && _options.Clock.GetUtcNow() - current.TakenAt < _options.MetadataMaxAge)
        {
            return current;
        }

        return await ThroughOutageAsync(each => RefreshAsync([topic], each), null, token).ConfigureAwait(false);
    }

    /// <summary>Refreshes the metadata, which includes these topics from now on.</summary>
    public Task<ClusterSnapshot> RefreshAsync(IEnumerable<string> topics, CancellationToken token)
    {
        lock (_lock)
        {
            foreach (string topic in topics)
            {
                if (_topics.Add(topic))
                {
                    _refreshing = null; // a request in flight does not include this topic
                }
            }
        }

        return RefreshAsync(token);
    }

    /// <summary>Asks the cluster again, together with whoever asks now.</summary>
    /// <exception cref="UnreachableException">No broker answered.</exception>
    public Task<ClusterSnapshot> RefreshAsync(CancellationToken token)
    {
        Task<ClusterSnapshot> refreshing;
        lock (_lock)
        {
            if (_refreshing is null || _refreshing.IsCompleted)
            {
                _refreshing = AskAsync([.. _topics], ++_lastStarted).Observed();
            }

            refreshing = _refreshing;
        }

        return refreshing.WaitAsync(token);
    }

    /// <summary>Refreshes the metadata with a request that starts after this call.</summary>
    /// <exception cref="UnreachableException">No broker responded.</exception>
    public async Task RefreshFromNowAsync(CancellationToken token)
    {
        if (Volatile.Read(ref _refreshing) is Task earlier)
            await earlier.WaitAsync(token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        token.ThrowIfCancellationRequested();
        await RefreshAsync(token).ConfigureAwait(false);
    }

    /// <summary>
    /// Asks again for a topic that is missing and is to be written to: a cluster that creates topics by itself does so
    /// now. Whoever only reads never asks like this, so that a name that was mistyped creates nothing.
    /// </summary>
    /// <exception cref="UnreachableException">No broker answered.</exception>
    public async Task<ClusterSnapshot> RefreshForWriterAsync(string topic, CancellationToken token)
    {
        MetadataRequest request = Request([topic], mayCreate: WhenDeclared(topic).IsCompleted);
        MetadataResponse response = await AskAnyAsync(request, token).ConfigureAwait(false);
        if (response.Topics is [{ ErrorCode: not ErrorCode.None and var code }] && !Retriable.Is(code))
        {
            throw new RequestException(code, $"topic '{topic}' can't be written");
        }

        return await RefreshAsync([topic], token).ConfigureAwait(false);
    }

    /// <summary>
    /// Takes over a leader that an error response named. True: it is a newer one, worth to be asked at once.
    /// </summary>
    public bool Hint(TopicPartition partition, BrokerId leader, int epoch, HostAndPort? address)
    {
        lock (_lock)
        {
            if (_current.LeaderOf(partition) is not { } known || epoch <= known.Epoch.Value || leader.Value < 0)
            {
                return false;
            }

            TopicSnapshot topic = _current.Topics[partition.Topic];
            PartitionLeader next = new(leader, new Term(epoch));
            topic = topic with { Leaders = topic.Leaders.SetItem(partition.Partition, next) };
            Dictionary<string, TopicSnapshot> topics = new(_current.Topics, StringComparer.Ordinal)
            {
                [topic.Name] = topic,
            };
            Dictionary<BrokerId, HostAndPort> brokers = new(_current.Brokers);
            if (address is { } at)
            {
                brokers[leader] = at;
                _cluster.Expect(leader, at);
            }

            Volatile.Write(
                ref _current,
                new ClusterSnapshot(
                    brokers.ToFrozenDictionary(),
                    topics.ToFrozenDictionary(StringComparer.Ordinal),
                    _current.Controller,
                    _current.TakenAt
                )
                {
                    ClusterId = _current.ClusterId,
                    Errors = _current.Errors,
                }
            );
            return brokers.ContainsKey(leader);
        }
    }

    /// <summary>Every address that may answer: the brokers that are known, then those from the configuration.</summary>
    public IEnumerable<HostAndPort> Addresses()
    {
        HostAndPort[] known = [.. Current.Brokers.OrderBy(broker => broker.Key).Select(broker => broker.Value)];
        if (_options.OpenTunnel is not null)
            return _options.BootstrapServers.Union(known);
        int first = known.Length == 0 ? 0 : (int)((uint)Interlocked.Increment(ref _nextAsked) % (uint)known.Length);
        return known.Skip(first).Concat(known.Take(first)).Concat(_options.BootstrapServers).Distinct()
            .OrderBy(_anyBroker.Avoids);
    }

    /// <summary>Sends a request that any broker can serve. Follows a cluster that has replaced this one.</summary>
    /// <exception cref="UnreachableException">No broker answered.</exception>
    public async Task<TResponse> AskAnyAsync<TResponse>(IRequestFor<TResponse> request, CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        for (int attempt = 0; attempt < MaxClusterChanges; attempt++)
        {
            (string? cluster, long start) = (_cluster.Id, _options.Clock.GetTimestamp());
            Task<TResponse> asking = _anyBroker.AskAsync(Addresses(), request, token).Observed();
            if (await IsReplacedAsync(asking, cluster, start, token).ConfigureAwait(false))
                continue;
            TResponse response = await asking.ConfigureAwait(false);
            if (_cluster.Accept(response))
                return response;
        }

        throw new UnreachableException("the bootstrap servers lead to several clusters; correct them or set ClusterId");
    }

    /// <summary>
    /// Repeats a step while no broker is reachable, until the deadline or for the operation timeout. A client that has
    /// never reached its cluster fails at once, because its addresses are more likely wrong.
    /// </summary>
    public async Task<T> ThroughOutageAsync<T>(
        Func<CancellationToken, Task<T>> step, long? deadline, CancellationToken token)
    {
        Backoff backoff = new(_options);
        long end = deadline ?? Deadlines.After(_options, _options.OperationTimeout);
        while (true)
        {
            try
            {
                return await step(token).ConfigureAwait(false);
            }
            catch (UnreachableException e) when (
                _options.WaitThroughOutage && Current.Brokers.Count > 0 && !Deadlines.HasPassed(_options, end))
            {
                _options.ReportWait("the cluster", e.Message);
                await Task.Delay(backoff.Next(), _options.Clock, token).ConfigureAwait(false);
            }
        }
    }

    public Task<ClusterSnapshot> RefreshThroughOutageAsync(long? deadline, CancellationToken token) =>
        ThroughOutageAsync(RefreshAsync, deadline, token);

    /// <summary>Waits until the request has ended, or the client has switched to another cluster.</summary>
    private async Task<bool> IsReplacedAsync(Task asking, string? cluster, long start, CancellationToken token)
    {
        while (true)
        {
            // The hosts of a lost cluster may be silent, so a successor does not wait for the request to time out.
            await asking.WaitAsync(_options.SilenceLimit, _options.Clock, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            bool hasEnded = asking.IsCompleted;
            if (hasEnded && !asking.IsFaulted)
                return false;
            if (_cluster.Id != cluster)
                return true;

            // A request can also be slow or fail in a cluster that is alive, as one that needs its quorum does.
            if (_cluster.HasSeenOther(start))
            {
                if (!_cluster.HasSeenNewSite(start)
                    && await _identityCheck.IsAliveAsync(asking, token).ConfigureAwait(false))
                {
                    return _cluster.Id != cluster;
                }

                if (_cluster.TryFollow(cluster, start))
                    return true;
            }

            if (hasEnded)
                return _cluster.Id != cluster;
        }
    }

    // Shared by all that ask meanwhile, so it is not bound to the token of the one that came first.
    private async Task<ClusterSnapshot> AskAsync(string[] topics, long sequence)
    {
        ClusterTime.Instant sent = Time.Now();
        MetadataResponse response =
            await AskAnyAsync(Request(topics, mayCreate: false), CancellationToken.None).ConfigureAwait(false);
        Time.Update(response.ClusterTimeMs, sent);
        return Adopt(response, sequence);
    }

    public static MetadataRequest Request(IEnumerable<string> topics, bool mayCreate)
    {
        MetadataRequest request = new() { AllowAutoTopicCreation = mayCreate, IncludeLineage = true };
        foreach (string topic in topics)
        {
            request.Topics!.Add().Name = topic;
        }

        return request;
    }

    private ClusterSnapshot Adopt(MetadataResponse response, long sequence)
    {
        lock (_lock)
        {
            // A later request, which has all of this one's topics, overtook it. An outdated topic id would make
            // consumers start over.
            if (sequence < _lastAdopted)
                return _current;

            // Epochs and partition counts are comparable only within one cluster.
            bool isSameCluster = response.ClusterId == _current.ClusterId;
            _lastAdopted = sequence;
            FrozenDictionary<BrokerId, HostAndPort> brokers = response.Brokers.ToFrozenDictionary(
                broker => broker.NodeId,
                broker => new HostAndPort(broker.Host, broker.Port)
            );

            Dictionary<string, TopicSnapshot> topics = new(_current.Topics, StringComparer.Ordinal);
            Dictionary<string, ErrorCode> errors = [];
            foreach (MetadataResponse.MetadataResponseTopic topic in response.Topics)
            {
                if (topic.ErrorCode == ErrorCode.None && topic.Name is { } name)
                {
                    topics[name] = Newer(name, topic, isSameCluster ? _current.Topics.GetValueOrDefault(name) : null);
                }
                else if (topic.Name is not null)
                {
                    topics.Remove(topic.Name);
                    errors[topic.Name] = topic.ErrorCode;
                }
            }

            ClusterSnapshot next = new(
                brokers,
                topics.ToFrozenDictionary(StringComparer.Ordinal),
                response.ControllerId,
                _options.Clock.GetUtcNow()
            )
            {
                ClusterId = response.ClusterId,
                Errors = errors,
            };
            Volatile.Write(ref _current, next);
            return next;
        }
    }

    /// <summary>The topic as the response has it, but for leaders of which a newer epoch is known already.</summary>
    private static TopicSnapshot Newer(string name, MetadataResponse.MetadataResponseTopic topic, TopicSnapshot? known)
    {
        PartitionLeader[] leaders = new PartitionLeader[topic.Partitions.Count];
        Array.Fill(leaders, new PartitionLeader(BrokerId.None, new Term(-1)));
        foreach (MetadataResponse.MetadataResponsePartition partition in topic.Partitions)
        {
            int index = partition.PartitionIndex;
            if ((uint)index >= (uint)leaders.Length)
            {
                continue;
            }

            leaders[index] = new PartitionLeader(partition.LeaderId, new Term(partition.LeaderEpoch));
            if (
                known is not null
                && known.Id == topic.TopicId
                && index < known.Leaders.Length
                && known.Leaders[index].Epoch > leaders[index].Epoch
            )
            {
                leaders[index] = known.Leaders[index];
            }
        }

        // A topic never loses partitions: a lagging broker must not change where keys go.
        if (known?.Id == topic.TopicId && known.Leaders.Length > leaders.Length)
            return known with { Leaders = [.. leaders, .. known.Leaders.Skip(leaders.Length)] };
        return new TopicSnapshot(name, topic.TopicId, [.. leaders])
        {
            OrderedPartitions = topic.OrderedPartitions,
            OrderedKeys = topic.OrderedKeys,
            Gaps = TopicSnapshot.GapsIn(topic),
        };
    }
}
