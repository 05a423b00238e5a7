using Broker.Model;
using Broker.Replication;
using Broker.Server.Health;
using Broker.Simulation.Clients;
using Broker.Simulation.Invariants.Clients;
using Broker.Simulation.Time;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>
/// Checks the promise of docs/start/availability.md. A healthy cluster gets faults that do not heal, because a fault
/// that heals also ends the livelock that it caused. Clients must make progress, leadership must come to rest, and
/// readiness and health must show the faults. Afterwards the cluster must recover by itself.
/// </summary>
internal sealed class LivenessTrial(ClusterWorld world, PermanentFaults faults)
{
    /// <summary>Longer than the trial's steps take if none of them is late.</summary>
    public static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(180);

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    /// <summary>Outlasts the silence limit of a connection, the broker session and the disk deadline.</summary>
    private static readonly TimeSpan Timers = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(10);

    private readonly SortedDictionary<PartitionId, long> _acknowledged = [];
    private readonly EventQueue _queue = world.Queue;
    private readonly KafkaClient _clock = world.Workload.Add("trial");
    private readonly List<PartitionLedger> _partitions = world.Workload.Live();
    private readonly SlowFaults _slow = new(world);
    private int _clients;
    private bool _isOver;

    private IEnumerable<BrokerSeat> Running => world.Seats.Where(seat => faults.IsRunning(seat.Id));

    public string? Run()
    {
        Task trial = _clock.Begin(RunAsync);
        Watch(trial);
        _queue.RunUntil(long.MaxValue, () => _isOver);
        if (world.Findings.First is { } finding)
            return finding;

        _slow.End();
        world.Faults.Heal();
        if (faults.Fault == BrokerFault.Paused)
            world.RunUntil(LongestPause, () => world.Seats.All(seat => seat.MetadataIndex == world.Metadata.Last));
        return world.Converge("after permanent faults") ?? (world.RunUntil(Deadline, () => !Complaints().Any())
            ? null
            : world.Findings.First ?? $"Liveness: after {faults} ended, {Complaints().First()}");
    }

    // An event, because the simulator's own loop does not get control while a disk operation waits.
    private void Watch(Task trial)
    {
        _isOver = trial.IsCompleted || world.Findings.First is not null;
        if (_isOver)
            Array.ForEach([.. world.Seats], seat => seat.Pace.HungUntil = 0);
        else
            _queue.After(50 * EventQueue.TicksPerMillisecond, _queue.World, "liveness check", () => Watch(trial));
    }

    private async Task RunAsync()
    {
        Pair[] running = [.. world.Seats.Select(seat => NewPair("running", seat.Id))];
        await ExchangeAsync(running, _partitions);
        if (faults.HasSlowBroker)
            await _slow.StartLoadAsync(world.Seats.Count);
        long began = _queue.Now;
        faults.Apply(world);
        _slow.Apply(new BrokerId(faults.Victim), faults.Fault);
        Task demotions = CheckDemotionsAsync();
        await ExchangeAsync([.. running, .. Running.Select(seat => NewPair("early", seat.Id))], _partitions);

        await Task.Delay(TimeSpan.FromTicks(Math.Max(0, began + Timers.Ticks - _queue.Now)), _clock.Time);
        await ExchangeAsync([.. running, .. Running.Select(seat => NewPair("late", seat.Id))], _partitions);
        await CheckEndsAsync();
        await CheckMinorityAsync();
        await AllWithinAsync(Running.Select(seat => NewClient("committer", seat.Id)).Select(
            client => (client, "commit", (Func<Task>)(() => client.CommitAsync(client.Client.Name, _partitions[0])))));

        // These clients compare what they read with what was acknowledged, which an isolated broker does not know.
        world.Workload.UseOnly(world.Seats.Select(seat => seat.Id).Where(faults.IsWithQuorum).Where(id => !IsSlow(id)));
        if (faults.AreMajoritiesConnected(world))
            await WithinAsync(world.Workload.Verify(), () => $"{world.Workload.Doing} does not finish", Deadline);
        world.Workload.UseOnly(world.Seats.Select(seat => seat.Id));
        CheckReports();
        await demotions;
        await CheckRestAsync();
        await CheckNewTopicAsync();
        await CheckRestartAsync();
    }

    /// <summary>Every producer writes to every partition, and its consumer reads that far.</summary>
    private Task ExchangeAsync(Pair[] pairs, List<PartitionLedger> partitions) => AllWithinAsync(
        from pair in pairs
        from partition in partitions
        select (pair.Producer, $"write and read {partition}", (Func<Task>)(async () =>
        {
            long offset = await pair.Producer.WriteAsync(partition);
            _acknowledged[partition.Id] = Math.Max(offset, _acknowledged.GetValueOrDefault(partition.Id));
            await pair.Consumer.Client.Begin(() => pair.Consumer.ReadPastAsync(partition, offset));
        })));

    /// <summary>A new reader that reaches the end has every record that was acknowledged before it began.</summary>
    private Task CheckEndsAsync() => AllWithinAsync(
        from seat in Running
        let reader = NewClient("reader", seat.Id)
        from partition in _partitions
        let last = _acknowledged.GetValueOrDefault(partition.Id, -1)
        select (reader, $"read {partition} to its end", (Func<Task>)(async () =>
        {
            if (await reader.ReadToEndAsync(partition) is var end && end <= last)
                Fail($"{reader.Client.Name} ends {partition} at {end}, but offset {last} was acknowledged");
        })));

    /// <summary>Only brokers without the quorum send their clients away, and not to their own side.</summary>
    private Task CheckMinorityAsync() => AllWithinAsync(
        from seat in Running
        let admin = NewClient("lookup", seat.Id)
        select (admin, "find a controller", (Func<Task>)(async () =>
        {
            BrokerId named = await admin.FindControllerAsync(_partitions[0].Topic.Name);
            if (faults.IsWithQuorum(seat.Id) && faults.IsHealthy(seat.Id) && seat.Cluster!.IsInMinority)
                Fail($"{seat.Name} reaches the quorum, but sends its clients away");
            if (faults.IsSplitFromQuorum(seat.Id) && (named == seat.Id || faults.AreLinked(seat.Id, named)))
                Fail($"{seat.Name} names broker {named} of its own minority as the controller");
        })));

    private async Task AllWithinAsync(IEnumerable<(StockClient Client, string What, Func<Task> Work)> steps)
    {
        Task[] all = [.. steps.Select(step => WithinAsync(
            step.Client.Client.Begin(step.Work), () => $"{step.Client.Client.Name} cannot {step.What}", Deadline))];
        await Waiting.AllAsync(all);
    }

    private async Task WithinAsync(Task step, Func<string> what, TimeSpan limit)
    {
        if (!await step.WithinAsync(limit, _clock.Time, CancellationToken.None))
            Fail($"{what()} within {limit.TotalSeconds} s");
    }

    private bool IsSlow(BrokerId broker) => faults.HasSlowBroker && broker.Value == faults.Victim;

    /// <summary>No healthy broker is ever demoted. After the deadline, a slow one is, and leads nothing.</summary>
    private async Task CheckDemotionsAsync()
    {
        for (long end = _queue.Now + (faults.HasSlowBroker ? Deadline : Timers).Ticks; _queue.Now < end;)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), _clock.Time);
            if (Running.FirstOrDefault(seat => !IsSlow(seat.Id) && SlowFaults.IsDemoted(seat)) is { } healthy)
                Fail($"{healthy.Name} is demoted");
        }

        foreach (BrokerSeat slow in Running.Where(seat => IsSlow(seat.Id)))
        {
            if (!SlowFaults.IsDemoted(slow))
                Fail($"health does not name {slow.Name}");
            if (world.MetadataLeader == slow.Id || world.Metadata.Image.Topics.Values.Any(
                topic => topic.Partitions.Any(partition => partition.Leader == slow.Id)))
            {
                Fail($"{slow.Name} still leads");
            }
        }
    }

    private void CheckReports()
    {
        foreach (BrokerSeat seat in Running.Where(seat => !IsSlow(seat.Id)))
        {
            bool isLinked = world.Seats.Any(other => other != seat && faults.AreLinked(seat.Id, other.Id));
            if (seat.Node!.IsCaughtUp && (!faults.IsHealthy(seat.Id) || (!isLinked && !faults.IsRefused(seat.Id))))
                Fail($"{seat.Name} cannot serve, but is ready");
            if (!seat.Node.IsCaughtUp && faults.IsHealthy(seat.Id) && faults.IsWithQuorum(seat.Id))
                Fail($"{seat.Name} is not ready: {seat.Node.NotReadyReason}");
            foreach (BrokerSeat other in Running.Where(other => other != seat && !faults.AreLinked(seat.Id, other.Id)))
            {
                // A broker without any path to the other one cannot tell it from a dead one.
                if (faults.IsWithQuorum(seat.Id) && faults.IsWithQuorum(other.Id) && !ConditionsOf(seat).Any(
                    each => each.Kind == "link_down" && each.Message.Contains(other.Name, StringComparison.Ordinal)))
                {
                    Fail($"the health of {seat.Name} does not name its link with {other.Name}");
                }
            }
        }
    }

    private async Task CheckRestAsync()
    {
        string before = Terms();
        await Task.Delay(Rest, _clock.Time);
        if (Terms() != before)
            Fail($"leadership does not come to rest: the terms {before} became {Terms()}");
    }

    private async Task CheckNewTopicAsync()
    {
        // A topic that is created during the faults must be found through every broker.
        const string Name = "created-during-faults";
        BrokerId[] brokers = [.. Running.Select(seat => seat.Id)];
        StockClient admin = NewClient("admin", brokers[_queue.Random.Next(brokers.Length)]);
        await AllWithinAsync([(admin, "create a topic", () => admin.CreateTopicAsync(Name, 3))]);
        if (world.Metadata.Image.FindTopic(Name) is not { } topic)
            return;

        var ledger = new TopicLedger(Name, topic.Id, replicas: 3, minInSync: 1);
        ledger.Grow(topic.Partitions.Count);
        world.Workload.Adopt(ledger);
        await ExchangeAsync(
            [.. brokers.Select(broker => NewPair("newest", broker))],
            [.. ledger.Partitions.Where(partition => faults.IsConnected(topic.Partitions[partition.Id.Index]))]);
    }

    /// <summary>A broker that starts during the faults rejoins the majorities that need it.</summary>
    private Task CheckRestartAsync()
    {
        BrokerSeat[] healthy = [.. world.Seats.Where(seat => faults.IsHealthy(seat.Id))];
        BrokerSeat restarted = healthy[_queue.Random.Next(healthy.Length)];
        restarted.Kill();
        restarted.Start();

        // Without the quorum it may have nothing to serve, and then refuses its clients.
        IEnumerable<BrokerSeat> entries = Running.Where(seat => seat != restarted || faults.IsWithQuorum(seat.Id));
        return ExchangeAsync([.. entries.Select(seat => NewPair("after-restart", seat.Id))], _partitions);
    }

    private IEnumerable<string> Complaints() =>
        from seat in world.Seats
        let complaint = !world.Metadata.Image.IsAlive(seat.Id) ? "it is fenced"
            : seat.Node?.NotReadyReason ?? ConditionsOf(seat).FirstOrDefault(IsOfLinks)?.Message
        where complaint is not null
        select $"{seat.Name} is not healthy: {complaint}";

    private string Terms() => $"{world.Metadata.Leadership.Term}/" + string.Join(
        ',', world.Metadata.Image.Topics.Values.SelectMany(topic => topic.Partitions).Select(each => each.Term));

    private static bool IsOfLinks(HealthCondition condition) =>
        condition.Kind is "link_down" or "link_slow" or "broker_isolated" or "broker_slow";

    private static IReadOnlyList<HealthCondition> ConditionsOf(BrokerSeat seat) =>
        seat.Node?.Services?.Health.Current() ?? [];

    private void Fail(string what) => world.Findings.Add($"Liveness: with {faults}, {what}");

    private Pair NewPair(string name, BrokerId bootstrap) =>
        new(NewClient($"{name}-producer", bootstrap), NewClient($"{name}-consumer", bootstrap));

    private StockClient NewClient(string name, BrokerId bootstrap) =>
        new(world.Workload.Add($"{name}-{++_clients}-via-{bootstrap}"), bootstrap, world.Invariants)
        {
            KnowsEpochs = _queue.Chance(0.5),
        };

    private sealed record Pair(StockClient Producer, StockClient Consumer);
}
