using System.Buffers;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Consumer.Log;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.State;
using Broker.Server.Groups.Streams;
using Broker.Server.Tests.Groups.Consumer;
using Broker.Server.Tests.Network;
using Xunit;

namespace Broker.Server.Tests.Groups.Streams;

/// <summary>
/// Threads of three processes join, leave, expire and react late, while responses are lost, topics and
/// configs change, and the coordinator restarts from checkpoints.
/// </summary>
public sealed class StreamsGroupProperties
{
    private static readonly ConsumerGroupOptions Options = TestOptions.With().Groups.Consumers;
    private static readonly Topology Counting = TestTopology.Parse("in +r; -r #log");

    [TieredProperty(200)]
    public void No_task_runs_twice_and_the_group_converges(int seed)
    {
        var scenario = new Scenario(new Random(seed));
        for (int step = 0; step < 200; step++)
            scenario.Step();
        scenario.Converge();
        scenario.Delete();
    }

    private sealed class StreamThread(string id, string process)
    {
        public string Id => id;

        public string Process => process;

        public int Epoch { get; set; }

        /// <summary>It was removed from the group, and has not noticed. The coordinator refuses its commits.</summary>
        public bool IsExpired { get; set; }

        public PartitionSet Running { get; set; } = PartitionSet.Empty;

        public HeartbeatArgs Heartbeat() => TestTopology.Join(id, process, Counting) is var join && Epoch == 0
            ? join
            : join with { Epoch = Epoch, Owned = Running, Streams = new() };

        public void Reset() => (Epoch, IsExpired, Running) = (0, false, PartitionSet.Empty);
    }

    private sealed class Scenario(Random random)
    {
        private readonly GroupTable _table = new();
        private readonly StreamThread[] _threads = [.. "abacba".Select((p, i) => new StreamThread($"m{i}", $"{p}"))];
        private StreamsPolicy _policy = new(MaxSize: 9, StandbyReplicas: 1, IsDelayed: true);
        private int _partitions = 4;
        private string _changelog = "log";

        private ConsumerGroup Group => _table.ConsumerOf("g") ?? new("g");

        public void Step()
        {
            StreamThread thread = _threads[random.Next(_threads.Length)];
            switch (random.Next(30))
            {
                case 0:
                    thread.IsExpired = thread.Epoch > 0;
                    Commit([thread.Id], []);
                    break;
                case 1:
                    thread.Reset();
                    HeartbeatArgs leave = thread.Heartbeat() with { Epoch = -1, Streams = new() };
                    Commit([], random.Next(2) == 0 ? [leave] : [leave, thread.Heartbeat()]);
                    break;
                case 2:
                    (_partitions, _changelog) = (random.Next(1, 9), random.Next(5) == 0 ? "deleted" : "log");
                    break;
                case 3:
                    _policy = _policy with { StandbyReplicas = random.Next(3), IsDelayed = false };
                    break;
                case 4:
                    var checkpoint = new ArrayBufferWriter<byte>();
                    ConsumerGroup before = Group;
                    GroupCheckpoint.Write(checkpoint, [], _table);
                    GroupCheckpoint.Read(checkpoint.WrittenSpan, _table);
                    Assert.Empty(Changes.Between(before, Group));
                    break;
                default:
                    Send([.. _threads.Where(_ => random.Next(3) == 0)], faults: 0.15);
                    break;
            }
        }

        public void Converge()
        {
            StreamThread[] alive = _threads[..random.Next(1, 7)];
            Array.ForEach(_threads[alive.Length..], thread => thread.Reset());
            (_policy, _changelog) = (_policy with { IsDelayed = false }, "log");
            Commit([.. _threads[alive.Length..].Select(thread => thread.Id)], []);
            for (int i = 0; i < 8; i++)
                Send(alive, faults: 0);

            Assert.Equal(ConsumerGroupState.Stable, Group.State);
            int[] active = [.. alive.Select(thread => thread.Running.Where(TaskIds.IsActive).Count)];
            Assert.Equal(2 * _partitions, active.Sum());
            Assert.InRange(active.Max() - active.Min(), 0, 1);
            int copies = Math.Min(_policy.StandbyReplicas, alive.DistinctBy(thread => thread.Process).Count() - 1);
            Assert.Equal(
                Enumerable.Range(0, copies * _partitions).Select(i => new PartitionId(TaskIds.KeyOf("1"), i / copies)),
                alive.SelectMany(each => each.Running).Where(t => !TaskIds.IsActive(t)).Select(TaskIds.Active).Order());
            ConsumerGroup stable = Group;
            Send(alive, faults: 0);
            Assert.Same(stable, Group);
        }

        public void Delete()
        {
            Commit([.. Group.Members.Keys], []);
            Assert.Equal(0, _table.MemberBytes);
            Assert.True(_table.GroupBytes > GroupSizes.Topology(Counting));
            Write(new("g"));
            Assert.Equal((0, 0L), (_table.Ids.Count, _table.GroupBytes));
        }

        private void Send(StreamThread[] threads, double faults)
        {
            IReadOnlyList<HeartbeatResult> results = Commit([], [.. threads.Select(thread => thread.Heartbeat())]);
            foreach ((StreamThread thread, HeartbeatResult result) in threads.Zip(results))
            {
                if (random.NextDouble() < faults)
                    continue;
                if (result.Error is ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch)
                {
                    thread.Reset();
                    continue;
                }

                Assert.Equal(ErrorCode.None, result.Error);
                thread.Epoch = result.Epoch;
                if (random.NextDouble() >= 3 * faults)
                    thread.Running = result.Assigned!;
            }

            var running = _threads.Where(each => !each.IsExpired)
                .SelectMany(each => each.Running, (each, task) => (each.Process, Task: task));
            Assert.Distinct(running.Select(each => each.Task).Where(TaskIds.IsActive));
            Assert.Distinct(running.Select(each => (each.Process, TaskIds.Active(each.Task))));
        }

        private IReadOnlyList<HeartbeatResult> Commit(string[] lost, HeartbeatArgs[] heartbeats)
        {
            KnownTopics topics = TestTopics.Of(("in", _partitions), ("r", _partitions), (_changelog, _partitions));
            var (after, results) = Round.Decide(Group, lost, heartbeats, topics, true, Options, _policy);
            Write(after);
            return results;
        }

        private void Write(ConsumerGroup after)
        {
            foreach ((byte[] key, byte[]? value) in Changes.Between(Group, after).Select(GroupRecordCodec.Encode))
                _table.Apply(GroupRecordCodec.Decode(key, value is null ? default(ReadOnlyMemory<byte>?) : value)!);
            Assert.Empty(Changes.Between(Group, after));
        }
    }
}
