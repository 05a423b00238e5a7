using System.Collections.Immutable;
using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// This voter's links to the others, and the timeouts that follow from their round trips. DotNext waits for every voter
/// in an election, and in a replication round that commits nothing, so this class also decides when a request to an
/// unresponsive voter is abandoned. Thread-safe.
/// </summary>
/// <param name="idleEnd">Returns <see cref="IdleQuorum.Ended"/>.</param>
internal sealed class VoterLinks(
    QuorumOptions options, QuorumEnvironment environment, VoterGate gate, VoterStore voters, Func<Task?> idleEnd)
    : IAsyncDisposable
{
    /// <summary>The shortest election timeout is at least this many round trips.</summary>
    private const int RoundTripsPerTimeout = 3;

    private readonly Lock _gate = new();
    private volatile ImmutableDictionary<BrokerId, Running> _links = ImmutableDictionary<BrokerId, Running>.Empty;
    private BrokerId _joining = BrokerId.None;
    private Task _stopped = Task.CompletedTask;
    private bool _isDisposed;

    /// <summary>The voters to which this one has a working link.</summary>
    public ImmutableSortedSet<BrokerId> Reached =>
        [.. Links.Where(link => link is { IsUp: true, CannotOpen: false }).Select(link => link.Voter)];

    public bool AreAllReached =>
        _links.All(each => each.Value.Link is { IsUp: true, CannotOpen: false, Failure: null });

    /// <summary>The round trip to the most distant of them.</summary>
    public TimeSpan RoundTrip => Links.Select(link => link.RoundTrip).DefaultIfEmpty().Max();

    /// <summary>The factor for the configured election timeouts: 1 on a fast network.</summary>
    public int Scale =>
        Math.Max(1, (int)Math.Ceiling(RoundTripsPerTimeout * RoundTrip / options.ShortestElectionTimeout));

    public TimeSpan ShortestElectionTimeout => Scale * options.ShortestElectionTimeout;

    public TimeSpan LongestElectionTimeout => Scale * options.LongestElectionTimeout;

    /// <summary>How long a candidate waits for a voter that it needs, and that may be flushing its vote.</summary>
    public TimeSpan VoteTimeout => LongestElectionTimeout + (10 * options.RequestTimeout);

    /// <summary>Called before each vote request is sent.</summary>
    public Action RequestingVote { get; set; } = () => { };

    /// <summary>The time that a voter always has to respond, even if a majority does not need it.</summary>
    public TimeSpan Grace => ShortestElectionTimeout / 2;

    /// <summary>
    /// The factor for the heartbeat interval. DotNext queues every round for a voter that is slower than the majority,
    /// and fails the round once that queue is full. Twice the interval is still within a near voter's timeout.
    /// </summary>
    public double HeartbeatFactor =>
        Math.Clamp(1.2 * RoundTrip / EngineOptions.HeartbeatInterval(options), 1, 2);

    /// <summary>How often a pending request is checked.</summary>
    public TimeSpan CheckInterval => options.ShortestElectionTimeout / 6;

    private IEnumerable<VoterLink> Links => _links.Values.Select(running => running.Link);

    public string? FailureOf(BrokerId voter) => _links.GetValueOrDefault(voter)?.Link.Failure;

    /// <exception cref="IOException">This voter has stopped.</exception>
    public VoterLink To(BrokerId voter)
    {
        lock (_gate)
            return _isDisposed ? throw new IOException("This voter has stopped.") : Start(voter);
    }

    /// <summary>Keeps a link to each of the other voters, if this broker is one of them, and closes the rest.</summary>
    public void Update()
    {
        lock (_gate)
        {
            ImmutableSortedSet<BrokerId> all = voters.Roll.Voters;
            BrokerId[] wanted = _isDisposed || !all.Contains(options.Self)
                ? []
                : [.. all.Add(_joining).Except([options.Self, BrokerId.None])];
            foreach (BrokerId voter in wanted)
                Start(voter);
            foreach ((BrokerId voter, Running running) in _links.RemoveRange(wanted))
            {
                _links = _links.Remove(voter);
                _stopped = Task.WhenAll(_stopped, running.Stopping.CancelAsync(), running.Task);
            }
        }
    }

    /// <summary>Opens a link to a broker that is about to become a voter, and keeps it while that is done.</summary>
    /// <returns>False if the link does not come up; otherwise the result of <paramref name="add"/>.</returns>
    public async Task<bool> JoinAsync(BrokerId broker, Func<Task<bool>> add, CancellationToken cancellation)
    {
        lock (_gate)
            _joining = broker;
        try
        {
            VoterLink link = To(broker);
            long start = environment.Time.GetTimestamp();
            for (Task changed = link.Changed; !link.IsUp; changed = link.Changed)
            {
                if (environment.Time.GetElapsedTime(start) > options.ChangePatience / 2)
                    return false;
                await changed.WaitAsync(cancellation);
            }

            return await add();
        }
        finally
        {
            lock (_gate)
                _joining = BrokerId.None;
        }
    }

    /// <summary>Whether a vote or pre-vote request that has been pending for this long is to fail.</summary>
    public bool AbandonsElection(VoterLink link, TimeSpan waited, bool isVote) =>
        !link.IsUp
        || waited >= (isVote ? VoteTimeout : LongestElectionTimeout)
        || (waited >= Grace && (link.IsPingLateBy(Grace) || IsMajorityWaiting(link, CheckInterval)));

    /// <summary>
    /// The same for replication. A voter that responds to pings may be flushing, and gets more time unless it delays
    /// the heartbeats to a majority.
    /// </summary>
    public bool AbandonsReplication(VoterLink link, TimeSpan waited) =>
        !link.IsUp || (waited >= Grace && IsMajorityWaiting(link, ShortestElectionTimeout));

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
            _isDisposed = true;
        Update();
        await _stopped;
    }

    private bool IsMajorityWaiting(VoterLink pending, TimeSpan time)
    {
        ImmutableSortedSet<BrokerId> all = voters.Roll.Voters;
        return all.Contains(pending.Voter)
            && 1 + Links.Count(link => all.Contains(link.Voter) && link.HasWaitedFor(time)) > all.Count / 2;
    }

    private VoterLink Start(BrokerId voter)
    {
        if (!_links.TryGetValue(voter, out Running? running))
        {
            var link = new VoterLink(voter, options, environment, gate, idleEnd);
            var stopping = new CancellationTokenSource();
            running = new Running(link, stopping, link.RunAsync(stopping.Token));
            _links = _links.Add(voter, running);
        }

        return running.Link;
    }

    private sealed record Running(VoterLink Link, CancellationTokenSource Stopping, Task Task);
}
