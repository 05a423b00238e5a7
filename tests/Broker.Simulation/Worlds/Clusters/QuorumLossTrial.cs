using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Simulation.Clients;
using Broker.Simulation.Invariants.Clients;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>
/// The metadata quorum is lost, and the remaining brokers restart: first some, of which one has missed the deletion of
/// a topic, and then any. New idempotent producers must write to every partition that still has a majority, and the
/// deleted topic must not return. Needs three replicas of every partition.
/// </summary>
internal sealed class QuorumLossTrial(ClusterWorld world)
{
    private const string Deleted = "deleted-before-the-loss";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    /// <summary>Outlasts the delay with which a broker stores its image.</summary>
    private static readonly TimeSpan Stored = TimeSpan.FromSeconds(2);

    private readonly Random _random = world.Queue.Random;

    public string? Run()
    {
        // Three brokers keep no partition without two voters, so they lose only the quorum itself.
        BrokerSeat[] voters = [.. world.Seats.Take(ClusterWorld.Voters)];
        _random.Shuffle(voters);
        BrokerSeat[] lost = voters[..(world.Seats.Count > ClusterWorld.Voters ? _random.Next(2, 4) : 0)];
        BrokerSeat[] left = [.. world.Seats.Except(lost)];
        _random.Shuffle(left);
        (BrokerSeat witness, BrokerSeat lagging) = (left[0], left[1]);

        var topic = new TopicWish(Deleted, TopicId.New(_random), 1, left.Length, [], []);
        if (!Change(witness, controller => controller.CreateTopicsAsync([topic], false, Deadline, default)))
            return Describe("no topic can be created");

        world.RunFor(Stored);
        lagging.EndAtRandom();
        if (!Change(witness, controller => controller.DeleteTopicsAsync([topic.Id], Deadline, default)))
            return Describe("no topic can be deleted");

        world.RunFor(Stored);
        Array.ForEach(lost, seat => seat.EndAtRandom());
        foreach (BrokerSeat seat in world.Seats)
            world.Metadata.CutOff(seat.Id);
        string? finding = Restart(left, [.. left.Where(seat => seat != witness && world.Queue.Chance(0.5))])
            ?? Restart(left, [.. left.Where(_ => world.Queue.Chance(0.7))]);
        world.Metadata.Mend();
        return finding ?? world.Converge("after the loss of the metadata quorum");
    }

    private bool Change(BrokerSeat seat, Func<IController, Task> change)
    {
        Task? task = null;
        bool existed = world.Metadata.Image.FindTopic(Deleted) is not null;
        world.Queue.After(1, seat.Life, "admin", () => task = change(seat.Node!.Services!.Controller));
        return world.RunUntil(2 * Deadline, () => task is { IsCompleted: true })
            && existed != (world.Metadata.Image.FindTopic(Deleted) is not null);
    }

    private string? Restart(BrokerSeat[] left, BrokerSeat[] restarted)
    {
        Array.ForEach(restarted, seat => seat.EndAtRandom());
        Array.ForEach(left, seat => seat.Start());
        Task[] writes =
        [
            .. from partition in world.Workload.Live()
               where world.ReplicasOf(partition.Id).Count(replica => left.Contains(world.Seat(replica))) > 1
               from seat in left
               select WriteAndRead(partition, seat.Id),
        ];
        if (!world.RunUntil(Deadline, () => writes.All(write => write.IsCompleted)))
            return Describe($"new producers cannot write after a restart of [{Names(restarted)}] of [{Names(left)}]");

        BrokerSeat[] stale =
            [.. left.Where(seat => seat.IsReady && seat.Cluster!.Image.FindTopic(Deleted) is not null)];
        return stale is [] ? null : Describe($"[{Names(stale)}] serve a deleted topic");

        static string Names(BrokerSeat[] seats) => string.Join(',', seats.Select(seat => seat.Id));
    }

    private Task WriteAndRead(PartitionLedger partition, BrokerId bootstrap)
    {
        KafkaClient process = world.Workload.Add($"survivor-{world.Clients.Count}-via-{bootstrap}");
        var client = new StockClient(process, bootstrap, world.Invariants) { KnowsEpochs = world.Queue.Chance(0.5) };
        return process.Begin(async () =>
        {
            long offset = await client.WriteAsync(partition, await client.InitProducerAsync());
            await client.ReadPastAsync(partition, offset);
        });
    }

    private string Describe(string what) => world.Findings.First ?? $"Liveness: around the loss of the quorum, {what}";
}
