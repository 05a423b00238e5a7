using Broker.Metadata.Fields;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Exchanges.Services;
using Broker.Server.Services;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

/// <summary>A message that meets the deletion of its queue is returned or refused, or the deletion counts it.</summary>
[Trait("Tier", "Default")]
public sealed class DeletionRaceTests : IDisposable
{
    private readonly RoutedWorld _world = new();
    private readonly ChannelClient _owner;
    private readonly ChannelClient _cleaner;
    private readonly ChannelClient _publisher;

    public DeletionRaceTests()
    {
        (_owner, _cleaner, _publisher) = (new(_world, 0), new(_world, 1), new(_world, 2));
        _publisher.Do(channel => channel.SelectConfirms());
    }

    /// <summary>The messages that the publisher takes for stored.</summary>
    private int Stored => _publisher.Confirmed.Count(each => each.Value) - _publisher.Events.Count;

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void A_deletion_counts_every_confirmed_message(bool isDurable, bool ifEmpty)
    {
        (long counted, int sent, int deletions) = (0, 0, 0);
        for (int delayMs = 0; delayMs < 150; delayMs += 2)
        {
            _owner.Declare("q", isDurable);
            Task<long> deleting = _cleaner.Start(() => _cleaner.Connection.DeleteQueueAsync("q", false, ifEmpty));
            _world.World.RunFor(TimeSpan.FromMilliseconds(delayMs));
            for (; !deleting.IsCompleted; sent++)
            {
                _publisher.Send("q", "a");
                _world.World.RunFor(TimeSpan.FromMilliseconds(1));
            }

            _world.Until(() => _publisher.Confirmed.Count == sent);
            if (deleting.IsCompletedSuccessfully)
            {
                (counted, deletions) = (counted + _world.Finish(deleting), deletions + 1);
            }
            else
            {
                Assert.EndsWith("not empty", Assert.Throws<ReplyException>(() => _world.Finish(deleting)).Message);
                counted += _owner.Drain("q").Split(' ').Length;
            }

            Assert.Equal(Stored, counted);
        }

        Assert.True(deletions > 0 && Stored > 0 && Stored < sent, "No message has met a deletion.");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_queue_with_an_unacknowledged_message_is_not_empty(bool isDurable)
    {
        _owner.Declare("q", isDurable);
        _owner.Send("q", "a");
        Assert.NotNull(_owner.Get("q"));

        var refusal = Assert.Throws<ReplyException>(
            () => _cleaner.Run(() => _cleaner.Connection.DeleteQueueAsync("q", ifUnused: false, ifEmpty: true)));

        Assert.EndsWith("not empty", refusal.Message);
        Assert.Contains("not empty", Assert.Throws<AdminException>(DeleteAsAdmin).Message);
        _owner.Do(channel => channel.Ack(1, multiple: false));
        Assert.Equal((0, 0), _owner.Count("q"));
        DeleteAsAdmin();
        Assert.Null(_cleaner.Find("q"));

        void DeleteAsAdmin() => _world.Finish(_world.Start(_cleaner.Id, ExchangeOperations.DeleteQueue, new("q", "/")));
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(false, false, false)]
    [InlineData(true, true, true)]
    [InlineData(false, true, true)]
    public void A_message_without_a_copy_is_returned_or_refused(bool isMandatory, bool hasOtherQueue, bool isAcked)
    {
        // The only replica of the queue does not run, so the message is in flight until the queue is deleted.
        var paused = _world.World.Seat(_world.LeaderOf(_world.Create("q", replicas: 1)));
        ChannelClient client = new(_world, _world.World.Seats.First(seat => seat != paused).Id);
        client.BindFanout("q");
        client.Declare("other", isDurable: false);
        if (hasOtherQueue)
            client.BindFanout("other");
        client.Do(channel => channel.SelectConfirms());
        paused.Kill();
        _world.World.RunFor(TimeSpan.FromSeconds(15));

        client.Wait(async channel =>
            await channel.PublishAsync(ChannelClient.Message("amq.fanout", "", "a"), isMandatory));
        _world.Finish(_world.Start(client.Id, QueueOperations.Delete, new("q", Force: true)));
        _world.Until(() => client.Confirmed.Count == 1);

        Assert.Equal(isAcked, client.Confirmed[1]);
        Assert.Equal(isMandatory && !hasOtherQueue ? ["returned after 0 confirms"] : [], client.Events);
    }

    /// <summary>A Celery worker exits if its first broadcast, to the queue that it has just lost, is refused.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_message_for_a_transient_queue_that_is_lost_with_its_broker_is_confirmed(bool restarts)
    {
        var lost = _world.World.Seat(_owner.Id);
        _owner.Declare("q", isDurable: false);
        _owner.BindFanout("q");
        _world.World.RunFor(TimeSpan.FromSeconds(1));

        lost.Kill();
        _publisher.Wait(async channel =>
            await channel.PublishAsync(ChannelClient.Message("amq.fanout", "", "a"), false));
        if (restarts)
            lost.Start();
        _world.Until(() => _publisher.Confirmed.Count == 1);

        Assert.True(_publisher.Confirmed[1]);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_queue_that_deletes_itself_waits_for_its_dead_letters(bool isDurable, bool isAutoDelete)
    {
        _owner.Declare("full", isDurable: true, ("x-max-length", 1), ("x-overflow", "reject-publish"));
        _owner.Send("full", "first");
        var arguments = FieldTable.Of(
            ("x-dead-letter-exchange", FieldValue.Of("")), ("x-dead-letter-routing-key", FieldValue.Of("full")));
        arguments = isAutoDelete ? arguments : arguments.With("x-expires", FieldValue.Of(2000));
        _owner.Run(() => _owner.Connection.DeclareQueueAsync(
            new("q", isDurable, IsAutoDelete: isAutoDelete, Arguments: arguments)));
        _owner.Consume("q");
        _owner.Send("q", "dead");
        _owner.Expect("dead");

        _owner.Do(channel => channel.Nack(1, multiple: false, requeue: false));
        _owner.Wait(channel => channel.CancelAsync("q"));
        _world.World.RunFor(TimeSpan.FromSeconds(70));

        Assert.NotNull(_owner.Find("q"));
        Assert.True(_owner.Warns("dead_letters_blocked"));
        _cleaner.Consume("full", noAck: true);
        _cleaner.Expect("first dead");
        _world.Until(() => _owner.Find("q") is null);
    }
}
