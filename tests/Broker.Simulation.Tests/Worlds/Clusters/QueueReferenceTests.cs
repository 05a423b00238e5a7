using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Routing;
using Broker.Server.Services;
using Broker.Server.Services.Configs;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Deleting the queue "jobs" must not cost another group its dead letters.</summary>
[Trait("Tier", "Full")]
public sealed class QueueReferenceTests : IDisposable
{
    private const string Letters = "jobs.dlq";

    private readonly QueueWorld _world = new();

    private RoutedWorld Brokers => _world.Brokers;

    private BrokerId Entry => _world.Entry;

    private ClusterImage Image => Brokers.World.Metadata.Image;

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void The_dead_letters_of_a_current_or_former_user_outlive_the_queue(bool isFormer, bool force)
    {
        Create("other", Letters);
        Fail("other", "a", "b");
        Fail("jobs", "own");
        if (isFormer)
            Assert.Equal(ErrorCode.None, Brokers.Finish(Refer("other", "")));
        AssertRefused("0 unfinished jobs and 1 dead letter");
        if (!force)
            Assert.Equal(["own"], Redrive("jobs"));

        Assert.Contains(isFormer ? "of another group" : "of group 'other'", Delete(force).Note);

        Assert.Null(Image.FindTopic("jobs"));
        Assert.Equal(["a", "b"], Redrive("other"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Handled_dead_letters_of_a_former_user_do_not_keep_the_topic(bool areReceived)
    {
        Create("other", Letters);
        Fail("other", "a");
        Assert.Equal(["a"], areReceived ? Work(Letters, Settlement.Accept) : Redrive("other"));
        Run(QueueOperations.Delete, new DeleteQueueRequest("other"));

        Assert.Null(Delete().Note);
        Assert.Null(Image.FindTopic(Letters));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void A_recreated_queue_gets_no_dead_letter_that_was_redriven_or_discarded(bool isFormer, bool force)
    {
        Create("other", Letters);
        Fail("other", "a");
        if (isFormer)
            Brokers.Finish(Refer("other", ""));
        Fail("jobs", "redriven");
        Redrive("jobs");
        if (force)
            Fail("jobs", "discarded");
        Assert.Equal(Letters, Delete(force).KeptTopic);

        Create("jobs", Letters);
        Fail("jobs", "new");

        Assert.Equal(["new"], Redrive("jobs"));
        Assert.Equal(["a"], Redrive("other"));
    }

    [Fact]
    public void A_record_that_a_redrive_skipped_keeps_the_topic()
    {
        Brokers.Produce(Entry, _world.Resolve(Letters), "plain");
        Fail("jobs", "own");
        Redrive("jobs");

        Assert.Contains("not dead letters", Delete().Note);
        Assert.Equal(["plain", "own"], _world.DeadLetters().Select(ValueOf));
    }

    [Fact]
    public void A_queue_with_the_name_of_the_dead_letter_topic_keeps_its_jobs()
    {
        Run(QueueOperations.Create, new CreateQueueRequest(Letters) { ConvertTopic = true });
        Brokers.Produce(Entry, _world.Resolve(Letters), "job");

        Assert.Contains("it is a queue", Delete(force: true).Note);
        Assert.Equal(["job"], Work(Letters, Settlement.Accept));
    }

    [Fact]
    public void A_queue_that_takes_dead_letters_is_deleted_once_empty_and_later_ones_wait_for_its_successor()
    {
        Create("other", "jobs");
        Fail("other", "first");
        AssertRefused("1 unfinished job");
        Work("jobs", Settlement.Accept);
        Assert.Contains("of group 'other' stay pending", Delete().Note);
        Fail("other", "a");

        Create("jobs", Letters);
        Assert.Equal(["a"], Work("jobs", Settlement.Accept));
    }

    [Fact]
    public void A_redrive_frees_no_space_in_a_full_queue()
    {
        Run(QueueOperations.Create, new CreateQueueRequest(Letters) { ConvertTopic = true, MaxBytes = 1 });
        Fail("jobs", "a");
        Fail("jobs", "b");
        Assert.True(_world.Warns("dead_letters_blocked"));

        Assert.Equal(["a"], Redrive("jobs"));
        Assert.Equal(["a"], Work(Letters, Settlement.Accept));
    }

    [Fact]
    public void Force_keeps_a_dead_letter_topic_that_it_cannot_read()
    {
        Destination letters = Brokers.Create("other.dlq", isQueue: false, replicas: 1);
        Create("other", letters.Name);
        BrokerId survivor = Brokers.FollowersOf(letters).Item1;
        Brokers.World.Seat(Brokers.LeaderOf(letters)).Kill();
        _world.Wait(15);

        Assert.Throws<AdminException>(() => DeleteOther(force: false));
        Assert.Matches("could not be checked.*other.redrive", DeleteOther(force: true).Note);
        Assert.NotNull(Image.FindTopic(letters.Id));

        DeleteQueueResponse DeleteOther(bool force) =>
            Brokers.Finish(Brokers.Start(survivor, QueueOperations.Delete, new DeleteQueueRequest("other", force)));
    }

    [Fact]
    public void A_new_queue_is_never_its_own_dead_letter_topic()
    {
        Brokers.Create("other", isQueue: false);
        Assert.Equal(ErrorCode.None, Brokers.Finish(Refer("other", "other")));
        Run(QueueOperations.Create, new CreateQueueRequest("other") { ConvertTopic = true });
        _world.Wait(2);
        Fail("other", "a");

        Assert.Equal(["a"], Work("other.dlq", Settlement.Accept));
    }

    [Fact]
    public void A_lagging_reader_prevents_only_an_unforced_deletion()
    {
        Assert.Null(Brokers.Run(Entry, () => _world.Open().SubscribeAsync(_world.Queue, "mirror")));
        _world.Send("a");
        Work("jobs", Settlement.Accept);

        Assert.Contains("group 'mirror' has not read 1 record", Assert.Throws<AdminException>(() => Delete()).Message);
        Assert.True(Delete(force: true).WasQueue);
    }

    [Fact]
    public void A_reference_that_races_the_deletion_is_refused_or_keeps_its_topic() => Race(() =>
    {
        Task<ErrorCode> referring = Refer("other", Letters);
        return () =>
        {
            bool isSet = Brokers.Finish(referring) == ErrorCode.None;
            Assert.Equal(isSet, Image.FindTopic(Letters) is not null);
            Brokers.Finish(Refer("other", ""));
            return isSet;
        };
    });

    [Fact]
    public void A_foreign_dead_letter_that_races_a_forced_deletion_is_refused_or_kept()
    {
        Create("other", Letters);
        Fail("other", "a");
        OutgoingRecord letter = Records("late")[0] with
        {
            Headers = Server.Queues.Admin.RedriveBatch.HeadersOf(_world.DeadLetters()[0]),
        };
        Brokers.Finish(Refer("other", ""));
        TopicService topics = Brokers.World.Seat(Entry).Node!.Services!.TopicService;
        Brokers.Run(Entry, () => topics.DeleteAsync(Caller, [Letters]));
        Race(Send, force: true);

        Func<bool> Send()
        {
            var topic = new Destination(Letters, Image.FindTopic(Letters)?.Id ?? default, 1, QueueKind.DeadLetters);
            var sending = Brokers.Start(Entry, () => _world.Open().ProduceAsync(topic, [letter]));
            return () =>
            {
                bool isAccepted = Brokers.Finish(sending)[0].Error is null;
                Assert.Equal(isAccepted, Image.FindTopic(Letters) is not null);
                Brokers.Run(Entry, () => topics.DeleteAsync(Caller, [Letters]));
                return isAccepted;
            };
        }
    }

    public void Dispose() => _world.Dispose();

    /// <param name="start">Starts the rival, and returns the check that finds out whether it won.</param>
    private void Race(Func<Func<bool>> start, bool force = false)
    {
        HashSet<bool> outcomes = [];
        for (int round = 0; round < 30; round++)
        {
            Create("jobs", Letters);
            Task deletion = Brokers.Start(Entry, QueueOperations.Delete, new DeleteQueueRequest("jobs", force));
            Brokers.World.RunFor(TimeSpan.FromMilliseconds(round * round / 4.0));
            Func<bool> hasWon = start();
            Brokers.Until(() => deletion.IsCompleted);
            outcomes.Add(hasWon());
        }

        Assert.Equal(2, outcomes.Count);
    }

    private TOut Run<TIn, TOut>(AdminOperation<TIn, TOut> operation, TIn request)
        where TIn : class
        where TOut : class => Brokers.Finish(Brokers.Start(Entry, operation, request));

    private DeleteQueueResponse Delete(bool force = false) =>
        Run(QueueOperations.Delete, new DeleteQueueRequest("jobs", force));

    private void AssertRefused(string cause)
    {
        AdminException refusal = Assert.Throws<AdminException>(() => Delete());
        Assert.Contains(cause, refusal.Message);
        Assert.Equal(ErrorCode.PolicyViolation, refusal.Code);
    }

    private void Create(string queue, string letters)
    {
        Dictionary<string, string?> configs = new() { [ShareConfigTable.DeadLetterTopic] = letters };
        Run(QueueOperations.Create, new CreateQueueRequest(queue) { Partitions = 1, Configs = configs });
        _world.Wait(2);
    }

    private Task<ErrorCode> Refer(string group, string topic) => Brokers.Start(Entry, async () =>
    {
        ConfigResource change = new(
            ConfigResource.Group, group, false, [new(ShareConfigTable.DeadLetterTopic, ConfigOperation.Set, topic)]);
        var configs = Brokers.World.Seat(Entry).Node!.Services!.ConfigAlteration;
        (ErrorCode code, _) = (await configs.AlterAsync(Caller, [change], validateOnly: false))[0];
        return code;
    });

    private void Fail(string queue, params string[] jobs)
    {
        Brokers.Produce(Entry, _world.Resolve(queue), jobs);
        Assert.Equal(jobs, Work(queue, Settlement.Reject));
    }

    /// <summary>Also accepts the jobs, and returns them.</summary>
    private string[] Redrive(string queue)
    {
        RedriveStepRequest request = new(queue) { DeadLetterTopic = Letters };
        while (Run(QueueOperations.Redrive, request).Cursor is { } cursor)
            request = request with { Cursor = cursor };
        _world.Wait(1);
        return Work(queue, Settlement.Accept);
    }

    private string[] Work(string topic, Settlement outcome) => Brokers.Work(Entry, _world.Resolve(topic), outcome);
}
