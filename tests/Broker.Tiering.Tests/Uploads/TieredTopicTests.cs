using Broker.Client;
using Broker.Model;
using Broker.Server.Partitions;
using Broker.Storage;
using Broker.Storage.Inspection;
using Broker.Testing;
using Broker.Tiering.Objects;
using static Broker.Tiering.Tests.Uploads.TieredTopic;

namespace Broker.Tiering.Tests.Uploads;

public sealed class TieredTopicTests
{
    [Fact]
    public async Task Uploads_survive_a_leader_change_and_a_rebuilt_replica_copies_only_the_local_part()
    {
        await using TieredTopic topic = await StartAsync(3);
        await topic.WriteAsync(120);
        await topic.UntilOffsetsAsync(start: 0, localStart: 120);

        TestBroker lost = await topic.Cluster.KillLeaderAsync(Name, token: Token);
        await topic.WriteAsync(20);
        await topic.UntilOffsetsAsync(start: 0, localStart: 140);
        Directory.Delete(lost.Options.DataDirectory, recursive: true);
        lost.Start();
        await topic.UntilOffsetsAsync(start: 0, localStart: 140);

        List<ObjectIndex> objects = await topic.VerifyAsync(0, 140, awaitsCleanup: false);
        (Term first, Term last) = (objects[0].Epochs[0].Term, objects[^1].LastTerm);
        Partition rebuilt = topic.On(lost)!;
        Assert.True(first < last);
        Assert.Equal((first, last), (rebuilt.Replica.EpochOf(Offset.Zero), rebuilt.Replica.EpochOf(new Offset(139))));
        Assert.InRange(rebuilt.Replica.EndOfEpoch(first)!.Value.End.Value, 1, 120);
        Assert.InRange(rebuilt.Replica.BytesFrom(Offset.Zero), 140 * 800, 140 * 2000);
        await UntilAsync("the disks to be freed", () => topic.Replicas.All(each => each?.SizeInBytes < 60 * 800));
        await UntilAsync(
            "hibernation", async () => topic.Leader is { } leader && (await leader.ViewAsync(Token))?.IsAsleep == true);
    }

    [Fact]
    public async Task Nothing_is_evicted_during_an_outage_and_its_orphans_are_deleted()
    {
        await using TieredTopic topic = await StartAsync(1);
        TestBroker broker = topic.Cluster[1];
        await topic.WriteAsync(10);
        await topic.UntilOffsetsAsync(start: 0, localStart: 10);

        using (topic.Cluster.RemoteStorage.LoseResponses())
        {
            await topic.WriteAsync(20);
            await UntilAsync("the health warning", () => Reports(broker, "remote_upload_stuck"));
            Assert.Contains(await topic.KeysAsync(), key => RemoteKeys.Parse(key)!.First.Value == 10);
            Assert.Equal(new Offset(10), topic.On(broker)!.Replica.LocalStart);
        }

        await topic.UntilOffsetsAsync(start: 0, localStart: 30);
        await topic.VerifyAsync(0, 30);
        await UntilAsync("the warning to end", () => !Reports(broker, "remote_upload_stuck"));
    }

    [Fact]
    public async Task DeleteRecords_and_retention_work_across_both_tiers_and_a_deleted_topic_is_cleaned_up()
    {
        await using TieredTopic topic = await StartAsync(1, configs: "");
        await topic.WriteAsync(40);
        await topic.ConfigureAsync(Tiered);
        await topic.UntilOffsetsAsync(start: 0, localStart: 40);

        Assert.Equal(new Offset(7), await topic.Client.Admin.DeleteRecordsAsync(Only, new Offset(7), Token));
        await topic.Cluster[1].RestartAsync(Token);
        await topic.UntilOffsetsAsync(start: 7, localStart: 40);
        long objectBytes = (await topic.VerifyAsync(7, 40))[^1].Blocks.Sum(block => block.Length);

        // An object has two records. One byte more than ten records keeps twelve.
        await topic.ConfigureAsync($"retention.bytes={(5 * objectBytes) + 1}");
        await topic.UntilOffsetsAsync(start: 28, localStart: 40);
        await topic.VerifyAsync(28, 40);

        await topic.ConfigureAsync("retention.ms=1");
        await topic.UntilOffsetsAsync(start: 40, localStart: 40);
        await UntilAsync("expired objects to be deleted", async () => await topic.KeysAsync() is []);

        await topic.ConfigureAsync("retention.ms=-1 retention.bytes=-1");
        await UntilAsync("the new retention", () => topic.Leader?.Settings.RetentionMs == -1);
        await topic.WriteAsync(4);
        await topic.VerifyAsync(40, 44);
        await topic.Client.Admin.DeleteTopicAsync(Name, Token);
        await UntilAsync("the topic's marker to be deleted", async () => await topic.KeysAsync("tiered/") is []);
        Assert.Empty(await topic.KeysAsync());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Tiering_is_turned_off_only_with_consent_and_can_be_turned_on_again()
    {
        await using TieredTopic topic = await StartAsync(1);
        await topic.WriteAsync(10);
        await topic.UntilOffsetsAsync(start: 0, localStart: 10);

        await topic.ConfigureAsync("remote.log.copy.disable=true local.retention.bytes=-2");
        await UntilAsync("the new configs", () => topic.Leader?.Settings.IsCopyDisabled == true);
        await topic.WriteAsync(10);
        await Assert.ThrowsAsync<RequestException>(() => topic.ConfigureAsync("remote.storage.enable=false"));
        await topic.VerifyAsync(0, 10);

        await topic.ConfigureAsync("remote.storage.enable=false remote.log.delete.on.disable=true");
        await topic.UntilOffsetsAsync(start: 10, localStart: 10);
        await UntilAsync("the objects to be deleted", async () => await topic.KeysAsync() is []);

        await topic.ConfigureAsync($"{Tiered} remote.log.copy.disable=false");
        await topic.UntilOffsetsAsync(start: 10, localStart: 20);
        await topic.VerifyAsync(10, 20);
    }

    [Fact]
    public async Task An_open_transaction_holds_uploads_and_an_aborted_one_moves_into_the_objects()
    {
        await using TieredTopic topic = await StartAsync(1);
        await topic.WriteAsync(4);
        await using Producer producer = topic.Client.CreateProducer(new ProducerOptions { TransactionalId = "t" });
        await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        await SendAsync(producer, 6);
        await topic.VerifyAsync(0, 4);

        await transaction.AbortAsync();
        await topic.UntilOffsetsAsync(start: 0, localStart: 11);
        Assert.All(
            (await topic.VerifyAsync(0, 11)).Where(index => index.Next.Value > 4),
            index => Assert.Equal((4, 10), index.Aborted.Select(each => (each.First.Value, each.Last.Value)).Single()));
        await UntilAsync("its state to be freed", () => topic.Leader?.Transactions.AllAborted() is []);
    }

    [Fact]
    public async Task An_abort_that_the_index_omits_is_still_listed_in_the_objects()
    {
        await using TieredTopic topic = await StartAsync(1, "");
        await using Producer producer = topic.Client.CreateProducer(new ProducerOptions { TransactionalId = "t" });
        await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        await SendAsync(producer, 6);
        await transaction.AbortAsync();
        await UntilAsync("the abort", () => topic.Leader?.Transactions.AllAborted() is [_]);
        topic.Leader!.Transactions.Omit(1);

        await topic.ConfigureAsync(Tiered);

        await topic.UntilOffsetsAsync(start: 0, localStart: 7);
        Assert.All(
            (await topic.VerifyAsync(0, 7)).Where(index => index.First.Value < 6),
            index => Assert.Equal((index.First, new Offset(6)), index.Aborted.Select(a => (a.First, a.Last)).Single()));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_trickle_is_uploaded_on_the_timer_and_merged()
    {
        await using TieredTopic topic = await StartAsync(1);
        await using Producer producer = topic.Client.CreateProducer();
        for (int sent = 1; sent <= 8; sent++)
        {
            await producer.SendAsync(new ProducerRecord { Topic = Name, Value = new byte[1] }, Token);
            await UntilAsync("the upload", () => topic.Leader?.Remote.Manifest?.End.Value == sent);
        }

        await UntilAsync("the merge", () => topic.Leader?.Remote.Manifest?.Entries.Length == 1);
        Assert.Single(await topic.VerifyAsync(0, 8));
    }

    [Fact]
    public async Task Unfinished_jobs_are_evicted_but_outlive_retention()
    {
        await using TieredTopic topic = await StartAsync(1, $"{Tiered} broker.queue=true retention.ms=1");
        await topic.WriteAsync(10);
        await UntilAsync("the jobs to expire", () => topic.Leader?.Remote.Expired?.Below.Value == 10);

        await topic.WriteAsync(10);
        await topic.UntilOffsetsAsync(start: 0, localStart: 20);
        await topic.VerifyAsync(0, 20);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_queue_keeps_its_objects_for_the_unfinished_jobs_that_another_replica_may_have_evicted()
    {
        await using TieredTopic topic = await StartAsync(1, "remote.storage.enable=true broker.queue=true");
        await topic.WriteAsync(4);
        await topic.VerifyAsync(0, 4);

        await topic.ConfigureAsync("remote.storage.enable=false remote.log.delete.on.disable=true");
        await UntilAsync("the new configs", () => topic.Leader?.Settings.IsTiered == false);

        // The leader tries once a second.
        await Task.Delay(2500, Token);
        Assert.False(topic.On(topic.Cluster[1])!.Remote.Manifest!.IsRetired);

        await topic.Client.Admin.DeleteRecordsAsync(Only, new Offset(4), Token);
        await UntilAsync("tiering to end", () => topic.Leader?.Remote.Manifest?.IsRetired == true);
    }

    [Fact]
    public async Task A_lost_checkpoint_loses_no_evicted_record()
    {
        // In a segment that never fills, the manifest's entry is evicted with the records.
        await using TieredTopic topic = await StartAsync(1, $"{Tiered} segment.bytes=1048576");
        TestBroker broker = topic.Cluster[1];
        await topic.WriteAsync(20);
        await topic.UntilOffsetsAsync(start: 0, localStart: 20);
        await UntilAsync("the segments to be deleted", () => topic.Leader?.SizeInBytes < 800);
        await broker.StopAsync();
        string topics = Path.Combine(broker.Options.DataDirectory, "topics");
        File.Delete(Assert.Single(Directory.GetFiles(topics, "checkpoint", SearchOption.AllDirectories)));

        broker.Start();
        await UntilAsync("the loss to be noticed", () => topic.On(broker)?.Status is { LacksState: true });
        Assert.Null(topic.On(broker)!.Remote.Manifest);
        await topic.Client.Partitions.AcceptStateLossAsync(Only, Token);
        await topic.VerifyAsync(0, 20);
        await topic.UntilOffsetsAsync(start: 0, localStart: 20);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_broker_without_a_store_is_unhealthy_and_its_manifests_can_be_dumped()
    {
        await using TieredTopic topic = await StartAsync(1, "remote.storage.enable=true");
        TestBroker broker = topic.Cluster[1];
        await topic.WriteAsync(2);
        await topic.VerifyAsync(0, 2);
        Assert.False(Reports(broker, "remote_storage_missing"));

        await broker.StopAsync();
        using (var files = new PosixFileSystem())
        {
            var dump = LogDump.Read(files, broker.Options.DataDirectory).ToList();
            Assert.DoesNotContain(dump, line => line.Problem is not null);
            Assert.Contains(dump, line => line.Entry?.Detail?.EndsWith("[0, 2)", StringComparison.Ordinal) == true);
        }

        broker.Configure(new Dictionary<string, string> { ["remote.storage.url"] = "" });
        broker.Start();
        await UntilAsync("the health failure", () => Reports(broker, "remote_storage_missing"));
    }
}
