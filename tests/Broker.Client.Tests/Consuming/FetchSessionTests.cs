using System.Collections.Frozen;
using Broker.Client.Consuming;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Consuming;

public sealed class FetchSessionTests
{
    private static readonly ClusterSnapshot Cluster = new(
        FrozenDictionary<BrokerId, HostAndPort>.Empty,
        new Dictionary<string, TopicSnapshot> { ["t"] = new("t", TopicId.New(new Random(1)), []) }.ToFrozenDictionary(),
        BrokerId.None,
        DateTimeOffset.UnixEpoch);

    private readonly FetchSession _session = new(maxPartitionBytes: 1);
    private readonly PartitionCursor[] _cursors =
        [.. Enumerable.Range(0, 12).Select(i => new PartitionCursor(new("t", i)))];

    [Fact]
    public void An_idle_request_lists_nothing_and_a_small_one_opens_no_session()
    {
        Assert.Equal(-1, Prepare(_cursors[..7]).SessionEpoch);
        Assert.Equal(0, Prepare(_cursors).SessionEpoch);
        _session.Accept(new() { SessionId = 9 });
        Assert.True(Prepare(_cursors) is { SessionId: 9, SessionEpoch: 1, Topics: [], ForgottenTopicsData: [] });
    }

    [Fact]
    public void A_seek_replaces_the_session_because_its_last_response_may_have_been_discarded()
    {
        Prepare(_cursors);
        _cursors[0].Rewind(Offset.Zero);
        _session.Accept(new() { SessionId = 9 });
        Assert.True(Prepare(_cursors) is { SessionId: 9, SessionEpoch: 0, Topics: [{ Partitions.Count: 12 }] });
    }

    [Fact]
    public void The_broker_always_fetches_the_wanted_positions_through_losses_and_evictions()
    {
        Random random = new(1);
        Dictionary<int, (long, int)> known = [];
        (int id, int epoch, int incremental) = (0, 0, 0);
        for (int step = 1; step <= 5000; step++)
        {
            PartitionCursor changed = _cursors[random.Next(_cursors.Length)];
            changed.IsPaused = random.Next(4) == 0;
            changed.TriedEpoch = new(step / 10);
            if (random.Next(10) == 0)
                changed.Rewind(new(step));
            PartitionCursor[] wanted = [.. _cursors.Where(cursor => !cursor.IsPaused)];
            FetchRequest request = Prepare(wanted);
            int fault = random.Next(30);
            if (fault == 0)
            {
                _session.Reset();
                continue;
            }

            if (request.SessionEpoch <= 0)
                (known, id, epoch) = ([], request.SessionEpoch == 0 && fault != 1 ? step : 0, 0);
            else if (fault == 2 && !_session.Accept(new() { ErrorCode = ErrorCode.FetchSessionIdNotFound }))
                continue;
            else
                Assert.Equal((id, ++epoch), (request.SessionId, request.SessionEpoch));

            incremental += Math.Sign(epoch);
            foreach (var each in request.Topics.SelectMany(topic => topic.Partitions))
                known[each.Partition] = (each.FetchOffset, each.CurrentLeaderEpoch);
            Assert.All(request.ForgottenTopicsData.SelectMany(t => t.Partitions), i => Assert.True(known.Remove(i)));
            Assert.Equal(
                wanted.ToDictionary(c => c.Partition.Partition, c => (c.FetchOffset.Value, c.TriedEpoch.Value)), known);
            Assert.Equal("t", _session.NameOf(Cluster.Topics["t"].Id));
            Assert.True(_session.Accept(new() { SessionId = id }));
        }

        Assert.InRange(incremental, 3000, 5000);
    }

    private FetchRequest Prepare(PartitionCursor[] cursors)
    {
        FetchRequest request = new();
        _session.Prepare(request, Cluster, cursors.ToDictionary(cursor => cursor.Partition, CursorRequest.Begin));
        return request;
    }
}
