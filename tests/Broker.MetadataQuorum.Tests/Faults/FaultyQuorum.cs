using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Broker.Metadata;
using Broker.Model;
using Broker.Storage;
using Xunit;

namespace Broker.MetadataQuorum.Tests;

/// <summary>The real quorum on a <see cref="FaultyNetwork"/> and faulty disks. Every wait checks safety.</summary>
internal sealed class FaultyQuorum : IAsyncDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    /// <summary>Outlasts the election timeouts and, in the full tier, three slow surveys too.</summary>
    private static readonly TimeSpan RestPeriod = TimeSpan.FromSeconds(Tier.IsFull ? 8 : 2);

    private readonly string _root = Directory.CreateTempSubdirectory("faulty-quorum-").FullName;
    private readonly ConcurrentDictionary<int, FaultyBroker> _brokers = new();
    private readonly int _voters;
    private long _acknowledged;

    public FaultyQuorum(int voters)
    {
        _voters = voters;

        // Hung disks block threads of the pool, which all brokers of all tests share here.
        ThreadPool.GetMinThreads(out int workers, out int ports);
        ThreadPool.SetMinThreads(Math.Max(workers, 32), ports);
    }

    public FaultyNetwork Network { get; } = new();

    public History History { get; } = new();

    public Func<QuorumOptions, QuorumOptions> Tune { get; set; } = options => options;

    public FaultyBroker[] Brokers => [.. _brokers.Values.OrderBy(broker => broker.Id)];

    /// <summary>The end of the last block of producer ids whose commit was acknowledged.</summary>
    public long Acknowledged => Volatile.Read(ref _acknowledged);

    /// <summary>Of the brokers that claim to lead, the one with the highest term.</summary>
    public FaultyBroker? Leader => Brokers.Where(broker => broker.Leads).MaxBy(broker => broker.Leadership.Term);

    public FaultyBroker this[int id] => _brokers[id];

    public string DirectoryOf(int id) => Path.Combine(_root, $"broker-{id}", "metadata");

    /// <summary>Starts the voters and some observers, and returns the leader once all have its first record.</summary>
    public async Task<int> StartAsync(int observers = 0)
    {
        for (int id = 1; id <= _voters + observers; id++)
            await RestartAsync(id);
        await CommitAsync();
        await UntilCaughtUpAsync([.. _brokers.Keys]);
        return await LeaderAsync();
    }

    public async Task RestartAsync(int id, Action<FaultyBroker>? prepare = null)
    {
        if (_brokers.TryGetValue(id, out FaultyBroker? previous))
            await previous.DisposeAsync();
        Directory.CreateDirectory(Path.GetDirectoryName(DirectoryOf(id))!);
        var options = new QuorumOptions(
            DirectoryOf(id),
            new BrokerId(id),
            new Incarnation(new Guid(id, 0, 0, new byte[8])),
            [.. Enumerable.Range(1, _voters).Select(voter => new BrokerId(voter))]);
        _brokers[id] = new FaultyBroker(Tune(options), Network, History, prepare);
    }

    public int[] Except(params int[] ids) => [.. _brokers.Keys.Except(ids).Order()];

    public void Sever(int one, params int[] others)
    {
        foreach (int other in others)
        {
            Network.Cut(one, other);
            Network.Cut(other, one);
        }
    }

    public async Task<int> LeaderAsync()
    {
        FaultyBroker? leader = null;
        await UntilAsync(() => (leader = Leader) is not null);
        return leader!.Id;
    }

    /// <summary>Proposes the next block of producer ids once. One caller at a time.</summary>
    public async Task<bool> TryCommitAsync()
    {
        if (Leader?.Quorum is not { } quorum)
            return false;

        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        (long term, long next) = (quorum.Leadership.Term, quorum.Image.NextProducerId);
        Task<ProposeOutcome> proposal = quorum.ProposeAsync(term, [Records.Block(next / 10)], timeout.Token).AsTask();
        await Task.WhenAny(proposal, Task.Delay(Timeout.Infinite, timeout.Token));
        if (proposal is not { IsCompletedSuccessfully: true, Result.Status: ProposeStatus.Committed })
            return false;

        History.Require(next >= Acknowledged, $"block {next} was committed again after {Acknowledged}");
        Volatile.Write(ref _acknowledged, next + 10);
        return true;
    }

    public async Task CommitAsync(int records = 1)
    {
        for (int i = 0; i < records; i++)
            await UntilAsync(TryCommitAsync, "a commit");
    }

    /// <summary>Makes an observer known to all brokers.</summary>
    public Task RegisterAsync(int id) => UntilAsync(
        async () =>
        {
            if (Leader?.Quorum is { } quorum && Records.Number(quorum.Image, id) < 0)
                await quorum.ProposeAsync(quorum.Leadership.Term, [Records.Numbered(1, id)], CancellationToken.None);
            return Brokers.All(broker => Records.Number(broker.Quorum!.Image, id) > 0);
        },
        $"the registration of {id}");

    /// <summary>Commits until one leader has lasted for a while, and these brokers have named it all along.</summary>
    public async Task UntilAtRestAsync(params int[] ids)
    {
        (MetadataLeadership Leadership, long Since) stable = default;
        await UntilAsync(
            async () =>
            {
                bool commits = await TryCommitAsync();
                MetadataLeadership now = Leader?.Leadership ?? MetadataLeadership.None;
                if (!commits || now != stable.Leadership || ids.Any(id => this[id].Leadership != now))
                    stable = (now, Stopwatch.GetTimestamp());
                await Task.Delay(100);
                return Stopwatch.GetElapsedTime(stable.Since) > RestPeriod;
            },
            $"a lasting leader on {string.Join(' ', ids)}");
    }

    public Task UntilCaughtUpAsync(params int[] ids) => UntilAsync(
        () => ids.All(id => this[id].Quorum?.Image.NextProducerId >= Acknowledged),
        $"{string.Join(' ', ids)} to catch up");

    /// <summary>Waits for a linearizable read on this broker, which must be able to call the leader.</summary>
    public Task BarrierAsync(int id) => UntilAsync(
        async () =>
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(3));
            (long acknowledged, MetadataQuorum quorum) = (Acknowledged, this[id].Quorum!);
            Task barrier = quorum.BarrierAsync(timeout.Token).AsTask();
            await Task.WhenAny(barrier);
            bool passed = barrier.IsCompletedSuccessfully;
            History.Require(!passed || quorum.Image.NextProducerId >= acknowledged, $"broker {id} read stale metadata");
            return passed;
        },
        $"a barrier on {id}");

    /// <summary>Adds or removes a voter through the leader.</summary>
    public Task ChangeAsync(bool adds, int id) => UntilAsync(
        async () => Leader?.Quorum is { } quorum
            && await (adds
                ? quorum.AddAsync(new BrokerId(id), Deadline, CancellationToken.None)
                : quorum.RemoveAsync(new BrokerId(id), Deadline, CancellationToken.None))
            is { Status: VoterStatus.Done or VoterStatus.AlreadyVotes or VoterStatus.NoVoter },
        $"a change of voter {id}");

    public Task UntilAsync(Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "") =>
        UntilAsync(() => Task.FromResult(holds()), what);

    public void Check()
    {
        if (History.Violation is { } violation)
            Fail(violation);
        foreach (FaultyBroker broker in Brokers)
        {
            // A broker stops if it cannot store the voter set.
            if (broker.Failure?.GetBaseException() is StorageFullException)
                broker.Crash();
            else if (broker.Failure is { } failure and not { InnerException: StorageFullException })
                Fail($"broker {broker.Id} failed: {failure}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Brokers.Select(broker => broker.DisposeAsync().AsTask()));
        Directory.Delete(_root, recursive: true);
    }

    private async Task UntilAsync(Func<Task<bool>> holds, string what)
    {
        for (long start = Stopwatch.GetTimestamp(); !await holds(); await Task.Delay(10))
        {
            Check();
            if (Stopwatch.GetElapsedTime(start) > Deadline)
                Fail($"timed out waiting for {what}");
        }

        Check();
    }

    private void Fail(string reason)
    {
        IEnumerable<string> states = Brokers.Select(broker => broker.Quorum is { } quorum
            ? $"{broker.Id}: {broker.Leadership}, index {quorum.Image.Index}, voters {string.Join(' ', quorum.Voters)}"
            : $"{broker.Id}: not running");
        Assert.Fail($"{reason}\n{Network}\n{string.Join('\n', states)}\n{History}");
    }
}
