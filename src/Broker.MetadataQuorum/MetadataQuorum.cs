using Broker.Metadata;
using Broker.Model;
using Broker.Storage;
using MessagePack;

namespace Broker.MetadataQuorum;

/// <summary>
/// One broker's part in the metadata quorum: a voter on DotNext's Raft engine, or an observer. Thread-safe. Created by
/// <see cref="OpenAsync"/>. Disposing it stops it without resigning first.
/// </summary>
internal sealed class MetadataQuorum
    : IMetadataLog, IMetadataVoters, IMetadataPeerService, IRejoiningVoter, IAsyncDisposable
{
    private readonly QuorumOptions _options;
    private readonly QuorumEnvironment _environment;
    private readonly ImageFeed _feed;
    private readonly ImageResponses _images;
    private readonly QuorumBootstrap _foundation;
    private readonly LocalVoter _seat;
    private readonly VoterSurvey _survey;
    private readonly VoterChanges _changes;
    private readonly QuorumAdmin _desk;
    private readonly ImageAudit _audit;
    private readonly Task _auditing;
    private readonly VoterSuspension _suspension;
    private readonly Task _suspending;
    private readonly VoterAnnouncements _announcements;
    private readonly Task _announcing;
    private readonly Task _succeeding;
    private readonly VoterMonitor _monitor;
    private readonly CancellationTokenSource _stopping = new();
    private Task _monitoring = Task.CompletedTask;
    private volatile Follower? _follower;
    private int _disposed;

    private MetadataQuorum(QuorumOptions options, QuorumEnvironment environment)
    {
        _options = options;
        _environment = environment;
        _feed = new ImageFeed(options.FollowedBytes);
        _images = new ImageResponses(_feed);
        _foundation = new QuorumBootstrap(options, environment, () => _seat!.Roll);
        _seat = new LocalVoter(options, environment, _feed, _foundation);
        _survey = new VoterSurvey(environment, _seat);
        _changes = new VoterChanges(options, environment, _feed, _seat, _survey);
        _suspension = new VoterSuspension(options, environment, _seat, _survey);
        _monitor = new VoterMonitor(options, environment, _feed, _seat, _survey, _suspension);
        _desk = new QuorumAdmin(options, environment, _feed, _seat, _survey, _changes, _suspension);
        _audit = new ImageAudit(options, environment, _feed);
        _feed.Subscribe(_audit);
        _auditing = _audit.RunAsync(_stopping.Token);
        _suspending = _suspension.RunAsync(_stopping.Token);
        _announcements = new VoterAnnouncements(options, environment, _feed, _seat, _survey);
        _announcing = _announcements.RunAsync(_stopping.Token);
        _succeeding = _seat.EarlyElection.RunAsync(_stopping.Token);
    }

    public MetadataLeadership Leadership => _feed.Leadership;

    /// <inheritdoc/>
    public string? Obstacle => _foundation.Obstacle ?? _monitor.Obstacle;

    /// <summary>A leader without a majority steps down within one election timeout. The second is a margin.</summary>
    public TimeSpan LeaderOverlap => 2 * (_seat.Voter?.Links.LongestElectionTimeout ?? _options.LongestElectionTimeout);

    public ClusterImage Image => _feed.Image;

    /// <summary>True if this broker has a vote.</summary>
    public bool IsVoter => _seat.HasVote;

    public IReadOnlyCollection<BrokerId> Voters => _seat.Roll.Voters;

    /// <summary>Whether this is the leader, and the brokers' heartbeats replace its rounds.</summary>
    internal bool SkipsRounds => _seat.Voter is { Idle.SkipsRounds: true };

    /// <summary>Completes with the cause of a fatal error, such as a failed flush. The broker must then stop.</summary>
    public Task<Exception> Failed => _environment.Failed;

    /// <summary>
    /// Determines whether this broker is a voter, and starts it. At the first start, this waits until all configured
    /// voters have responded. Peer requests are served meanwhile.
    /// </summary>
    /// <exception cref="StorageException">The files on disk are corrupt or unreadable.</exception>
    public static async Task<MetadataQuorum> OpenAsync(
        QuorumOptions options, QuorumEnvironment environment, CancellationToken cancellation)
    {
        if (options.DiskActivity is { } activity)
            environment = environment with { Files = new MonitoredFileSystem(environment.Files, activity) };
        var quorum = new MetadataQuorum(options, environment);
        environment.Channel.Serve(quorum);
        try
        {
            await quorum.StartAsync(cancellation);
            return quorum;
        }
        catch
        {
            await quorum.DisposeAsync();
            throw;
        }
    }

    public ValueTask<ProposeOutcome> ProposeAsync(
        long term, IReadOnlyList<MetadataRecord> records, CancellationToken cancellation) =>
        _seat.Voter?.ProposeAsync(term, records, cancellation)
        ?? new ValueTask<ProposeOutcome>(ProposeOutcome.NotLeader(_feed.Leadership.Leader));

    public async ValueTask BarrierAsync(CancellationToken cancellation)
    {
        while (true)
        {
            long index = await AskBarrierAsync(cancellation);
            if (index >= 0)
            {
                await _feed.WaitAsync(index, cancellation);
                return;
            }

            await Task.Delay(_options.RetryDelay / 4, _environment.Time, cancellation);
        }
    }

    public ValueTask ResignAsync(CancellationToken cancellation) =>
        _seat.Voter?.ResignAsync(_seat.EarlyElection, cancellation) ?? ValueTask.CompletedTask;

    public void AvoidLeaders(IReadOnlySet<BrokerId> brokers) => _suspension.Avoid(brokers);

    public void PeerGone(BrokerId broker) => _seat.EarlyElection.PeerGone(broker);

    public void Adopt(ClusterImage image) => _feed.Load(image);

    public void Subscribe(IMetadataSubscriber subscriber) => _feed.Subscribe(subscriber);

    public async ValueTask<QuorumDescription> DescribeAsync(CancellationToken cancellation)
    {
        Task<IReadOnlyList<BrokerId>> diverged = _audit.FindDivergedAsync(cancellation);
        return await _desk.DescribeAsync(cancellation) with { Diverged = await diverged };
    }

    public ValueTask<VoterOutcome> AddAsync(BrokerId broker, TimeSpan patience, CancellationToken cancellation) =>
        _desk.AddAsync(broker, patience, cancellation);

    public ValueTask<VoterOutcome> RemoveAsync(BrokerId broker, TimeSpan patience, CancellationToken cancellation) =>
        _desk.RemoveAsync(broker, patience, cancellation);

    /// <summary>
    /// Restores this broker's vote if it is a listed voter that lost its log, and retries until a quorum commits that.
    /// Changes nothing for other voters and for observers. Call it only when no other process has this broker's id.
    /// </summary>
    public Task RejoinAsync(CancellationToken cancellation) =>
        new VoterRejoin(_options, _environment, _feed, _seat, _survey, _desk).RunAsync(cancellation);

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        await _stopping.CancelAsync();
        await _auditing;
        await _suspending;
        await _announcing;
        await _succeeding;
        await _monitoring;
        if (_follower is { } follower)
        {
            await follower.DisposeAsync();
        }

        await _seat.DisposeAsync();
    }

    void IMetadataPeerService.Accept(BrokerId peer, Stream stream)
    {
        if (_seat.Voter is { } voter)
        {
            voter.Accept(peer, stream);
        }
        else
        {
            stream.Dispose();
        }
    }

    int IMetadataPeerService.WriteHeartbeat(Span<byte> into) => _seat.Voter?.Idle.Report()?.Write(into) ?? 0;

    void IMetadataPeerService.HeartbeatReceived(BrokerId peer, ReadOnlySpan<byte> status) =>
        _seat.Voter?.Idle.Received(peer, VoterBeat.Read(status));

    async ValueTask<ReadOnlyMemory<byte>> IMetadataPeerService.AnswerAsync(
        BrokerId peer, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        try
        {
            return PeerCodec.KindOf(request) switch
            {
                QuorumRequest.BootstrapState => DescribeStanding(),
                QuorumRequest.ImageHash => await _audit.RespondAsync(request, cancellation),
                QuorumRequest.Follow when _seat.IsActive || _follower?.RelaysFor(peer) is not null =>
                    await NewsAsync(peer, PeerCodec.ReadPoint(request), cancellation),
                QuorumRequest.Barrier when IsVoter => PeerCodec.Barrier(await LeaderBarrierAsync(cancellation)),
                QuorumRequest.LocalVoter => await ReportAsync(VoterCodec.ReadQuestion(request), cancellation),
                QuorumRequest.Offer when _follower is not null => VoterCodec.Taken(
                    await _seat.PrepareAsync(VoterCodec.ReadOffer(request), cancellation)),
                QuorumRequest.Change => VoterCodec.Outcome(
                    await _changes.ChangeAsync(VoterCodec.ReadChange(request), cancellation)),
                (QuorumRequest.Resigned or QuorumRequest.Campaign) and var question =>
                    await _seat.EarlyElection.RespondAsync(
                        peer, PeerCodec.ReadPoint(request).Leadership.Term, question == QuorumRequest.Campaign),
                _ => ReadOnlyMemory<byte>.Empty,
            };
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException)
        {
            _environment.Log.Unreadable(peer, e);
            return ReadOnlyMemory<byte>.Empty;
        }
    }

    private async Task StartAsync(CancellationToken cancellation)
    {
        if (await _foundation.DecideAsync(cancellation))
        {
            await _seat.OpenAsync(cancellation);
        }

        if (_seat.HasVote)
        {
            _environment.Log.Votes(_seat.Roll.ToString(), _feed.Image.Index);
        }
        else
        {
            _environment.Log.Follows();
        }

        _follower = new Follower(_options, _environment, _feed, _seat, _survey);
        _monitoring = _monitor.RunAsync(_stopping.Token);
    }

    // A member of a cluster must never look empty, not even while it starts or after it has lost its log: voters with
    // new disks would bootstrap a second cluster.
    private byte[] DescribeStanding()
    {
        BootstrapState standing = _foundation.BootstrapState;
        ClusterId cluster = _options.Cluster.IsEmpty ? _feed.Image.ClusterId : _options.Cluster;
        return standing.Kind == BootstrapRole.Empty && !cluster.IsEmpty
            ? []
            : PeerCodec.BootstrapState(standing with { Cluster = cluster });
    }

    private async ValueTask<byte[]> ReportAsync(VoterList told, CancellationToken cancellation)
    {
        await _seat.LearnAsync(told, cancellation);
        return VoterCodec.Report(_desk.Report());
    }

    private ValueTask<long> LeaderBarrierAsync(CancellationToken cancellation) =>
        _seat.Voter?.LeaderBarrierAsync(cancellation) ?? new ValueTask<long>(-1);

    private async ValueTask<long> AskBarrierAsync(CancellationToken cancellation)
    {
        BrokerId leader = _feed.Leadership.Leader;
        if (leader == _options.Self)
        {
            return await LeaderBarrierAsync(cancellation);
        }

        if (leader == BrokerId.None)
        {
            return -1;
        }

        ReadOnlyMemory<byte>? answer = await _environment.Channel.CallAsync(
            leader, PeerCodec.Question(QuorumRequest.Barrier), _options.RequestTimeout, cancellation);
        return answer is { IsEmpty: false } bytes ? PeerCodec.ReadBarrier(bytes) : -1;
    }

    // A long poll for new entries or a leader change. If it times out, the response still reports the leader.
    private async ValueTask<byte[]> NewsAsync(BrokerId observer, FollowedPoint known, CancellationToken cancellation)
    {
        _announcements.Fetched(observer);
        TimeSpan patience = known.Patience < _options.LongestPoll ? known.Patience : _options.LongestPoll;
        using var expiry = new CancellationTokenSource(patience, _environment.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(
            expiry.Token, cancellation, _stopping.Token);
        try
        {
            while (true)
            {
                Task changed = _feed.Changed;
                MetadataLeadership now = LeadershipFor(observer).Leadership;
                if (_feed.Image.Index > known.Index || (now != known.Leadership && now.Term >= known.Leadership.Term))
                {
                    break;
                }

                await changed.WaitAsync(linked.Token);
            }
        }
        catch (OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
        }

        (MetadataLeadership leadership, int relays) = LeadershipFor(observer);
        if ((known.Index >= _feed.Image.Index ? [] : _feed.EntriesAfter(known.Index)) is { } entries)
            return PeerCodec.FeedResponse(leadership, relays, entries);

        return await _images.EncodeAsync(leadership, relays, cancellation);
    }

    // A broker names a leader only while it is receiving the log from that leader, directly or through others.
    private (MetadataLeadership Leadership, int Relays) LeadershipFor(BrokerId observer) =>
        (_seat.HearsLeader ? 0 : _follower?.RelaysFor(observer)) is { } relays
            ? (_feed.Leadership, relays)
            : (_feed.Leadership with { Leader = BrokerId.None }, 0);
}
