using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;

namespace Broker.MetadataQuorum.Tests;

/// <summary>
/// One seed of the search: random faults under load, then a healthy majority amid permanent faults, then no faults. The
/// seed chooses the faults. DotNext has its own clock and threads, so the timing differs from run to run.
/// </summary>
internal sealed class QuorumSearch : IAsyncDisposable
{
    private const int Steps = 14;
    private const byte Vote = 1;
    private const byte AppendEntries = 4;
    private const byte InstallSnapshot = 5;

    private readonly Random _random;
    private readonly FaultyQuorum _quorum;
    private readonly int _voters;
    private readonly int[] _ids;

    /// <summary>Whether faults can meet a quorum that relies on the brokers' heartbeats.</summary>
    private readonly bool _isMostlyIdle;

    /// <summary>The voter sets that some broker may be using. A healthy majority is one in each of them.</summary>
    private List<ImmutableSortedSet<int>> _voterSets;
    private Task _changing = Task.CompletedTask;

    public QuorumSearch(int seed)
    {
        _random = new Random(seed);
        _isMostlyIdle = seed % 4 == 0;
        _voters = Pick(3, 3, 5);
        _ids = [.. Enumerable.Range(1, _voters + 1)];
        _voterSets = [[.. _ids[.._voters]]];
        int[] snapshotIntervals = [.. _ids.Select(_ => Pick(3, 8, 40))];
        _quorum = new FaultyQuorum(_voters)
        {
            Tune = options => options with
            {
                EntriesPerSnapshot = snapshotIntervals[options.Self.Value - 1],
                FollowedBytes = 400,
            },
        };
        Network.RoundTrip = TimeSpan.FromMilliseconds(Pick(0, 0, 0, 20, 150));
        Network.Setup = TimeSpan.FromMilliseconds(Pick(0, 0, 0, 150, 2000));
    }

    private FaultyNetwork Network => _quorum.Network;

    public async Task RunAsync()
    {
        await _quorum.StartAsync(observers: 1);
        await InjectFaultsAsync();
        await RequireProgressOfMajorityAsync();
        await RequireRecoveryAsync();
    }

    public ValueTask DisposeAsync() => _quorum.DisposeAsync();

    private async Task InjectFaultsAsync()
    {
        using var done = new CancellationTokenSource();
        Task writing = Task.Run(async () =>
        {
            for (; !done.IsCancellationRequested; await Task.Delay(_isMostlyIdle ? 4000 : 30))
                await _quorum.TryCommitAsync();
        });
        try
        {
            for (int step = 0; step < Steps; step++)
            {
                // Faults of the leader matter most.
                (int any, bool aimsAtLeader) = (Pick(_ids), Pick(true, false));
                await InjectAsync(_quorum[aimsAtLeader ? _quorum.Leader?.Id ?? any : any]);
                await Task.Delay(Pick(5, 50, 200, 500, 900) * (_isMostlyIdle ? 3 : 1));
                _quorum.Check();
                ReportHungDisks();
                foreach (int id in _ids)
                {
                    if (Pick(true, false, false))
                        await RepairAsync(id);
                }
            }
        }
        finally
        {
            await done.CancelAsync();
            await Task.WhenAll(writing, _changing);
        }
    }

    private async Task InjectAsync(FaultyBroker victim)
    {
        (int kind, int other, int amount) = (_random.Next(11), Pick(_ids), _random.Next(1, 60));
        switch (kind)
        {
            case 0 or 1:
                Note($"{victim.Id} crashes in {amount} steps");
                victim.CrashAfter(amount);
                break;
            case 2:
                Note($"{victim.Id} restarts, and crashes in {3 * amount} steps");
                await _quorum.RestartAsync(victim.Id, broker => broker.CrashAfter(3 * amount));
                break;
            case 3:
                Note($"{victim.Id} cannot dial {other}");
                Network.Cut(victim.Id, other);
                break;
            case 4:
                Note($"{victim.Id} is isolated");
                _quorum.Sever(victim.Id, _ids);
                break;
            case 5:
                Note($"{victim.Id} has a full disk");
                victim.Disk.IsFull = true;
                break;
            case 6:
                Note($"{victim.Id} has a hung disk");
                victim.Disk.IsHung = !victim.HasEnded;
                break;
            case 7:
                Note($"{other} loses {1 + (amount % 6)} responses");
                LoseResponses(other, 1 + (amount % 6));
                break;
            case 8:
                Note($"{victim.Id} resigns");
                _ = victim.Quorum?.ResignAsync(victim.Channel.Ended).AsTask();
                break;
            case 9 or 10 when _changing.IsCompleted:
                _changing = ChangeVoterAsync(other);
                break;
        }
    }

    // Votes, snapshots and requests with entries; a heartbeat or a ping is shorter.
    private void LoseResponses(int broker, int count) => Network.LosesResponse = (id, request, _) =>
        id == broker && request is [InstallSnapshot or Vote, ..] or ([AppendEntries, ..] and { Length: > 80 })
        && Interlocked.Decrement(ref count) >= 0;

    private async Task ChangeVoterAsync(int id)
    {
        if (_quorum.Leader?.Quorum is not { } leader)
            return;

        bool adds = !leader.Voters.Contains(new BrokerId(id));
        Note($"{(adds ? "adding" : "removing")} voter {id}");
        _voterSets = [.. _voterSets.SelectMany(set => new[] { set, adds ? set.Add(id) : set.Remove(id) })
            .Where(set => !set.IsEmpty).DistinctBy(set => string.Join(' ', set))];
        TimeSpan timeout = TimeSpan.FromSeconds(3) + Network.Setup + (10 * Network.RoundTrip);
        Task<VoterOutcome> change = Task.Run(async () => adds
            ? await leader.AddAsync(new BrokerId(id), timeout, CancellationToken.None)
            : await leader.RemoveAsync(new BrokerId(id), timeout, CancellationToken.None));
        await Task.WhenAny(change, Task.Delay(timeout));
        BrokerId[] voters = [.. leader.Voters];
        if (change is { IsCompletedSuccessfully: true, Result.Status: VoterStatus.Done }
            && voters.Contains(new BrokerId(id)) == adds
            && voters.All(voter => _quorum[voter.Value].Quorum?.Voters.SequenceEqual(voters) == true))
        {
            _voterSets = [[.. voters.Select(voter => voter.Value)]];
        }
    }

    private async Task RequireProgressOfMajorityAsync()
    {
        int[] order = [.. _ids];
        _random.Shuffle(order);
        int[] healthy = Enumerable.Range(1, order.Length).Select(count => order[..count])
            .First(some => _voterSets.All(set => set.Intersect(some).Count > set.Count / 2));
        Note($"the healthy majority is {string.Join(' ', healthy)}");
        Network.LosesResponse = null;
        foreach (int id in _ids)
            _quorum[id].CancelCrash();
        foreach (int id in healthy)
        {
            await RepairDiskAndProcessAsync(id);
            foreach (int other in healthy)
                Network.Heal(id, other);
        }

        foreach (int id in _ids.Except(healthy))
            await BreakPermanentlyAsync(id);
        ReportHungDisks();
        Note($"{Network}");

        await _quorum.UntilAtRestAsync(healthy);
        foreach (int id in healthy)
            await _quorum.BarrierAsync(id);

        int[] connected = [.. _ids.Where(id =>
            _quorum[id] is { HasEnded: false, Disk: { IsHung: false, IsFull: false } }
            && healthy.Any(other => !Network.IsCut(id, other)))];
        await _quorum.UntilCaughtUpAsync(connected);
        await _quorum.UntilAsync(
            () => _quorum.Leader is { } leader && connected.All(id => _quorum[id].Leadership == leader.Leadership));
    }

    private async Task BreakPermanentlyAsync(int id)
    {
        int kind = _random.Next(7);
        if (kind < 4)
            await RepairDiskAndProcessAsync(id);
        FaultyBroker broker = _quorum[id];
        broker.Disk.IsFull |= kind == 2;
        broker.Disk.IsHung |= kind == 3;
        if (kind == 4)
            broker.Crash();
        foreach (int other in _quorum.Except(id))
        {
            if (Pick(true, false, false))
                Network.Cut(id, other);
            if (Pick(true, false, false) || kind == 1)
                Network.Cut(other, id);
        }

        Note($"{id} stays: ended {broker.HasEnded}, full {broker.Disk.IsFull}, hung {broker.Disk.IsHung}");
    }

    private async Task RequireRecoveryAsync()
    {
        Note("all faults end");
        foreach (int id in _ids)
            await RepairAsync(id);
        await _quorum.CommitAsync();
        await _quorum.UntilCaughtUpAsync(_ids);

        // A voter that only fetches the metadata would catch up too, so the next commit is made to depend on the logs.
        int leader = await _quorum.LeaderAsync();
        await _quorum.UntilAsync(() => _ids.All(id => _quorum[id].Quorum is { } quorum
            && quorum.Voters.SequenceEqual(_quorum[leader].Quorum!.Voters)
            && quorum.IsVoter == quorum.Voters.Contains(new BrokerId(id))));
        int[] voters = [.. _quorum[leader].Quorum!.Voters.Select(voter => voter.Value)];
        int[] lost = [.. voters.OrderBy(id => id != leader).Take((voters.Length - 1) / 2)];
        foreach (int id in lost)
            _quorum[id].Crash();
        await _quorum.CommitAsync();
        await _quorum.UntilCaughtUpAsync(_quorum.Except(lost));
    }

    private async Task RepairAsync(int id)
    {
        await RepairDiskAndProcessAsync(id);
        foreach (int other in _ids)
        {
            Network.Heal(id, other);
            Network.Heal(other, id);
        }

        ReportHungDisks();
    }

    private async Task RepairDiskAndProcessAsync(int id)
    {
        FaultyBroker broker = _quorum[id];
        (broker.Disk.IsFull, broker.Disk.IsHung) = (false, false);
        _quorum.Check();
        if (broker.HasEnded)
        {
            Note($"{id} restarts");
            await _quorum.RestartAsync(id);
        }
    }

    // The broker's disk monitor does this.
    private void ReportHungDisks()
    {
        HashSet<BrokerId> hung = [.. _ids.Where(id => _quorum[id].Disk.IsHung).Select(id => new BrokerId(id))];
        foreach (FaultyBroker broker in _quorum.Brokers)
            broker.Quorum?.AvoidLeaders(hung);
    }

    private void Note(string text) => _quorum.History.Note($"== {text}");

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
