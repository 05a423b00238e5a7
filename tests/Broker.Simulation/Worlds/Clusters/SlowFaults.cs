using Broker.Metadata;
using Broker.Model;
using Broker.Simulation.Clients;
using Broker.Simulation.Network;
using Broker.Simulation.Time;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>Makes brokers slow, and provides the load under which that shows, until <see cref="End"/>.</summary>
internal sealed class SlowFaults(ClusterWorld world)
{
    public const string Topic = "load";

    private const long Millisecond = EventQueue.TicksPerMillisecond;

    private readonly EventQueue _queue = world.Queue;
    private bool _isOver;

    public static bool IsDemoted(BrokerSeat seat) =>
        seat.Node?.Services?.Health.Current().Any(each => each.Kind == "broker_slow") == true;

    /// <summary>Completes once the topic exists. Each partition gets up to twice a limited link's bandwidth.</summary>
    public async Task StartLoadAsync(int partitions)
    {
        var admin = new StockClient(world.Workload.Add("load-admin"), world.Seats[0].Id, world.Invariants);
        await admin.Client.Begin(() => admin.CreateTopicAsync(Topic, partitions));
        TopicImage topic = world.Metadata.Image.FindTopic(Topic)!;
        for (int index = 0; index < partitions; index++)
        {
            KafkaClient client = world.Workload.Add($"load-{index}");
            _ = client.Begin(new LoadClient(client, Topic, new PartitionId(topic.Id, index), () => _isOver).RunAsync);
        }
    }

    public void Apply(BrokerId victim, BrokerFault fault)
    {
        if (fault == BrokerFault.SlowOutbound)
            world.Network.Outbound[victim] = new SlowHost(_queue, LoadClient.BatchBytes);
        else if (fault == BrokerFault.SlowInbound)
            world.Network.Inbound[victim] = new SlowHost(_queue, LoadClient.BatchBytes);
        else if (fault == BrokerFault.PacketLoss)
            world.Network.Outbound[victim] = new SlowHost(_queue, loss: 0.3);
        else if (fault == BrokerFault.StarvedCpu)
            Starve(world.Seat(victim));
    }

    /// <summary>Ends the load and the CPU starvation. The network is mended separately.</summary>
    public void End() => _isOver = true;

    private void Starve(BrokerSeat victim)
    {
        if (_isOver)
            return;
        long pause = _queue.Draw(450, 650) * Millisecond;
        victim.Life.PausedUntil = _queue.Now + pause;
        _queue.After(pause + (50 * Millisecond), _queue.World, "starved", () => Starve(victim));
    }
}
