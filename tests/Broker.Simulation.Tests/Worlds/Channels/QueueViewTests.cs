using System.Text;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Tracing;
using Broker.Server.Queues.Routing;
using Broker.Server.Services;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

/// <summary>The operator's broker is not the one that holds the transient queues.</summary>
[Trait("Tier", "Default")]
public sealed class QueueViewTests : IDisposable
{
    private readonly RoutedWorld _world = new();
    private readonly ChannelClient _client;

    public QueueViewTests()
    {
        _client = new(_world, 0);
        _client.Do(channel => channel.SelectConfirms());
    }

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_queue_is_counted_shown_traced_and_purged_by_its_declared_name(bool isDurable)
    {
        const string Name = "mail:out going";
        _client.Declare(Name, isDurable);
        _client.Send(Name, "gone held a b", new() { MessageId = "m" });
        _client.Get(Name, noAck: true);
        _client.Get(Name);
        _world.World.RunFor(TimeSpan.FromSeconds(2));

        QueueSummary listed = Assert.Single(List());
        Assert.Equal(listed.Queue, Run(QueueOperations.DescribeName, new(Name)));
        Assert.Equal(listed.Queue, Run(QueueOperations.DescribeName, new(Name, "/")));
        Assert.Equal((Name, isDurable ? null : _client.Id.Value), (listed.Queue.Name, listed.Queue.Owner));
        Assert.Equal((3, 1, 0, 0), (listed.Backlog, listed.InFlight, listed.Delayed, listed.PendingDeadLetters));
        Assert.InRange(listed.OldestAgeMs ?? 0, 2000, 60_000);
        Assert.Equal("held! a b", Peek(Name, limit: 2));
        Assert.Equal(
            ["locked", "waiting", "waiting"],
            Trace(new("m", 0, Topics: [Name])).Matches.Where(at => at.Offset > 0).Select(at => at.Groups[0].State));
        Assert.Equal(3, Assert.Single(Trace(new("b", 0, Field: "body")).Matches).Offset);

        Assert.Equal(2, Run(QueueOperations.Purge, new(Name)).Purged);
        Assert.Equal("held!", Peek(listed.Queue.Id));
        Assert.Equal(0, _client.Count(Name).Messages);
    }

    [Fact]
    public void Pages_list_both_stores_once_and_a_shared_name_never_reaches_the_wrong_queue()
    {
        Run(QueueOperations.Create, new("stored"));
        _world.Run(_client.Id, async () =>
        {
            ShareGroupRequests groups = new(_client.Host.Flow.Router.Requests);
            await groups.CreateAsync(RoutedWorld.Caller, "audit");
            return true;
        });
        Run(ExchangeOperations.DeclareHost, new(new("shop")));
        Run(ExchangeOperations.DeclareQueue, new(new("cart", "shop", Durable: false, AutoDelete: true)));
        foreach (string name in (string[])["audit", "shop.cart", "plain"])
        {
            _client.Declare(name, isDurable: false);
            _client.Send(name, name);
        }

        QueueSummary[] all = List(limit: 2);

        Assert.Equal(
            ["audit", "plain", "stored", "transient", "transient", "transient"],
            all.Select(each => each.Queue.Id.Split(':')[0]));
        foreach (QueueName queue in all.Select(each => each.Queue).Where(each => each.Owner is not null))
        {
            Assert.Equal(queue, Run(QueueOperations.DescribeName, new(queue.Name!, queue.VirtualHost)));
            Assert.Equal(queue.VirtualHost == "/" ? queue.Name : "", Peek(queue.Id));
        }

        Assert.Equal(new("audit"), Run(QueueOperations.DescribeName, new("audit")));
        Assert.Equal(0, Run(QueueOperations.Purge, new("audit")).Purged);
        Assert.Equal(1, _client.Count("audit").Messages);
        Assert.Equal(1, _client.Run(() => _client.Connection.PurgeAsync("audit")));
        Assert.Equal(["shop"], Run(QueueOperations.DescribeName, new("cart")).OtherVirtualHosts);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Dead_letters_that_wait_are_counted_but_not_ready(bool isDurable)
    {
        _client.Declare("full", isDurable: true, ("x-max-length", 1), ("x-overflow", "reject-publish"));
        _client.Send("full", "first");
        _client.Declare(
            "source", isDurable, ("x-message-ttl", 100), ("x-dead-letter-exchange", ""),
            ("x-dead-letter-routing-key", "full"));
        _client.Send("source", "a b c");
        _world.World.RunFor(TimeSpan.FromSeconds(10));

        QueueSummary source = Assert.Single(List(), each => each.Queue.Name == "source");

        Assert.Equal((3, 3), (source.Backlog, source.PendingDeadLetters));
        Assert.Equal(0, _client.Count("source").Messages);
    }

    [Fact]
    public void The_messages_of_a_delayed_exchange_count_as_delayed_and_are_traced()
    {
        _world.Run(_client.Id, () => _client.Connection.Topology.DeclareExchangeAsync(
            "later", ExchangeDeclaration.Delayed, isDurable: true, isAutoDelete: false, isInternal: false,
            FieldTable.Of(("x-delayed-type", FieldValue.Of("direct")))));
        _client.Send("key", "a b", new() { Headers = FieldTable.Of(("x-delay", FieldValue.Of(600_000))) }, "later");
        _world.Until(() => _client.Confirmed.Count == 2);

        QueueSummary delays = Assert.Single(List());

        Assert.Equal((2, 2), (delays.Backlog, delays.Delayed));
        Assert.All(
            Run(QueueOperations.Peek, new("amq.delayed.later")).Jobs,
            job => Assert.Equal(job.Timestamp + 600_000, job.DelayedUntil));
        Assert.Equal(
            ["delayed", "delayed"],
            Trace(new("key", 0, Field: "routing-key")).Matches.Select(each => each.Groups[0].State));
    }

    [Fact]
    public void A_transient_backlog_is_read_in_pages_and_a_message_that_is_too_large_is_reported()
    {
        _client.Declare("bulk", isDurable: false);
        foreach (int bytes in (int[])[700_000, 700_000, 3_000_000, 5_000_000])
            _client.Send("bulk", new('x', bytes), new() { MessageId = "m" });
        _world.Until(() => _client.Confirmed.Count == 4);

        PeekJobsResponse? page = null;
        List<int> sizes = [];
        while (sizes.Count < 3)
            sizes.AddRange((page = Run(QueueOperations.Peek, new("bulk", After: page?.Next))).Jobs.Select(SizeOf));
        TracePage found = Trace(new("m", 0));

        Assert.Equal([700_000, 700_000, 3_000_000], sizes);
        Assert.Contains("Offset 3", Refusal(() => Run(QueueOperations.Peek, new("bulk", After: page!.Next))).Message);
        Assert.Equal((3, "unreadable"), (found.Matches.Count, Assert.Single(found.Gaps).Cause));

        static int SizeOf(PeekedJob job) => job.Value!.Length;
    }

    [Fact]
    public void An_owner_that_does_not_respond_leaves_counts_unknown_and_a_gap_in_a_trace()
    {
        _client.Declare("brief", isDurable: false);
        _client.Send("brief", "a", new() { MessageId = "m" });
        _world.Until(() => _client.Confirmed.Count == 1);
        foreach (BrokerId other in _world.World.Seats.Select(seat => seat.Id).Where(id => id != _client.Id))
            _world.World.Network.Cut(_client.Id, other);

        Assert.Equal("unavailable", Assert.Single(Trace(new("m", 0)).Gaps).Cause);
        Assert.Null(Assert.Single(Run(QueueOperations.List, new(Id: "brief")).Queues).Backlog);
    }

    [Fact]
    public void Invalid_requests_name_their_remedy_and_purge_nothing()
    {
        _client.Declare("brief", isDurable: false);
        _client.Send("brief", "a");

        Assert.Contains("--before", Refusal(() => Run(QueueOperations.Purge, new("brief", Before: 1))).Message);
        Assert.Contains("no topic", Refusal(() => Run(QueueOperations.Purge, new("brief", "other"))).Message);
        Assert.Contains("1 to 1000", Refusal(() => Run(QueueOperations.Peek, new("brief", 0))).Message);
        Assert.Contains("1 to 1000", Refusal(() => Run(QueueOperations.List, new(0))).Message);
        Assert.Equal(
            ErrorCode.UnknownTopicOrPartition,
            Refusal(() => Run(QueueOperations.DescribeName, new("brief", "other"))).Code);
        Assert.Equal("a", Peek("brief"));
    }

    private static AdminException Refusal(Action call) => Assert.Throws<AdminException>(call);

    private TResponse Run<TRequest, TResponse>(AdminOperation<TRequest, TResponse> operation, TRequest request)
        where TRequest : class
        where TResponse : class => _world.Finish(_world.Start(_world.World.Seats[1].Id, operation, request));

    private QueueSummary[] List(int limit = 500)
    {
        List<QueueSummary> all = [];
        for (QueuePage? page = null; page is not { Next: null }; all.AddRange(page.Queues))
            Assert.Empty((page = Run(QueueOperations.List, new(limit, page?.Next))).Errors);
        return [.. all];
    }

    /// <summary>The bodies, with an exclamation mark if a consumer holds them.</summary>
    private string Peek(string queue, int limit = 10)
    {
        List<PeekedJob> jobs = [];
        for (PeekJobsResponse? page = null; page is not { Next: null }; jobs.AddRange(page.Jobs))
            page = Run(QueueOperations.Peek, new(queue, limit, page?.Next));
        return string.Join(' ', jobs.Select(job => Encoding.UTF8.GetString(job.Value!) + (job.IsLocked ? "!" : "")));
    }

    private TracePage Trace(TraceRequest request)
    {
        List<TracePage> pages = [Run(TraceOperations.Trace, request)];
        while (pages[^1].Next is { } next)
            pages.Add(Run(TraceOperations.Trace, request with { Cursor = next }));
        return pages[^1] with
        {
            Matches = [.. pages.SelectMany(page => page.Matches)],
            Gaps = [.. pages.SelectMany(page => page.Gaps)],
        };
    }
}
