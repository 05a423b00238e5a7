using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Client.Queues;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Restoring;
using Broker.Server.Admin.Restoring;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Tests.Backups;
using Broker.Tiering.Tests.Restoring;
using Xunit;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.TopicRestores;

/// <summary>What is tied to a topic's name carries over to its copy, or is in the plan.</summary>
[Trait("Tier", "Default")]
public sealed class RestoredCopyTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_copy_accepts_the_records_of_its_original()
    {
        using var site = new BackupSite();
        await using TestCluster cluster = await site.StartAsync("live", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<byte[], byte[]>();
        using var http = new HttpClient { BaseAddress = cluster[1].SchemaRegistryUrl };
        await ClusterRestoreTests.CreateAsync(
            cluster, "orders", ("broker.key.schema.validation", "id"), ("broker.value.schema.validation", "payload"),
            ("confluent.value.subject.name.strategy", "TopicRecordNameStrategy"));
        (await http.PutAsJsonAsync("config/orders-key", new { compatibility = "NONE" }, Token)).Dispose();
        byte[] keys = [await RegisterAsync("orders-key", "\"long\""), await RegisterAsync("orders-key", "\"string\"")];
        byte value = await RegisterAsync("orders-shop.Order", """{"type":"record","name":"shop.Order","fields":[]}""");
        await RegisterAsync("orders-eu-value", "\"int\"");
        await RegisterAsync("taken-key", "\"int\"");
        BackupPoint point = await site.NextPointAsync();

        Assert.Contains("copy-key gets the schemas of orders-key.", await PlanAsync("copy"));
        Assert.Contains("because it has other schemas", await PlanAsync("taken"));
        Assert.Equal("[]", await GetAsync("subjects?subjectPrefix=copy"));
        await RestoreAsync("copy");
        Assert.Equal("""["copy-key","copy-shop.Order"]""", await GetAsync("subjects?subjectPrefix=copy"));
        Exception refusal = await Assert.ThrowsAnyAsync<Exception>(() => SendAsync("copy", value));
        Assert.Contains("not registered under subject 'copy-key'", refusal.Message);

        await DeleteAsync("orders-key/versions/1");
        Assert.Contains($"deleted since the backup, such as id {keys[0]}.", await PlanAsync("other"));

        // One subject is soft-deleted, and the other is gone with its schema.
        await client.Admin.DeleteTopicAsync("orders", Token);
        await DeleteAsync("orders-key", "orders-shop.Order", "copy-shop.Order");
        await DeleteAsync("orders-shop.Order?permanent=true", "copy-shop.Order?permanent=true");
        await RestoreAsync("orders");

        (await http.PutAsJsonAsync("mode", new { mode = "READONLY" }, Token)).Dispose();
        Assert.Contains("frozen refuses keys that need the subject frozen-key", await PlanAsync("frozen"));

        TopicRestoreRequest As(string name) => new("orders") { NewName = name, Point = point.Number };

        async Task<string> PlanAsync(string name) =>
            string.Join('\n', (await client.Restores.PlanAsync(As(name), Token)).Notes);

        async Task RestoreAsync(string name)
        {
            await client.Restores.StartAsync(As(name), Token);
            await client.Restores.WaitAsync(name, null, Token);
            foreach (byte key in keys)
                await SendAsync(name, key);
            Assert.Equal("[1,2]", await GetAsync($"subjects/{name}-key/versions"));
            Assert.Contains("NONE", await GetAsync($"config/{name}-key"));
        }

        async Task SendAsync(string topic, byte key) =>
            await producer.SendAsync(topic, [0, 0, 0, 0, key, 0], [0, 0, 0, 0, value], Token);

        Task<string> GetAsync(string path) => http.GetStringAsync(path, Token);

        async Task DeleteAsync(params string[] paths)
        {
            foreach (string path in paths)
                (await http.DeleteAsync($"subjects/{path}", Token)).EnsureSuccessStatusCode().Dispose();
        }

        async Task<byte> RegisterAsync(string subject, string schema)
        {
            using var response = await http.PostAsJsonAsync($"subjects/{subject}/versions", new { schema }, Token);
            return (byte)JsonNode.Parse(await response.Content.ReadAsStringAsync(Token))!["id"]!;
        }
    }

    [Fact]
    public async Task A_restored_queue_gets_a_dead_letter_topic_or_a_note()
    {
        using var site = new BackupSite();
        await using TestCluster cluster = await site.StartAsync("live", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        await client.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);
        await ClusterRestoreTests.CreateAsync(cluster, "bare", ("broker.queue", "true"));
        await ClusterRestoreTests.CreateAsync(cluster, "bare.dlq");
        await producer.SendAsync("jobs", "k", "job", Token);
        await producer.SendAsync("bare", "k", "job", Token);
        BackupPoint point = await site.NextPointAsync();
        await client.Queues.DeleteAsync("jobs", force: true, Token);
        await client.Queues.DeleteAsync("bare", force: true, Token);

        TopicRestorePlan bare = await client.Restores.PlanAsync(new("bare") { Point = point.Number }, Token);
        Assert.Contains("until you also restore bare.dlq", Assert.Single(bare.Notes));
        await AssertDeadLettersAsync("bare", "copy", "copy.dlq");
        await AssertDeadLettersAsync("jobs", "jobs.dlq", "jobs.dlq.dlq");
        TopicRestorePlan plan = await client.Restores.PlanAsync(new("jobs") { Point = point.Number }, Token);
        Assert.Contains("jobs.dlq was created again", Assert.Single(plan.Notes));

        // This restore cannot finish.
        foreach (LogChunk chunk in BackupOf(point, "bare").Chunks)
            site.Corrupt(chunk.Object.Key, chunk.Object.Position);
        await client.Restores.StartAsync(new("bare") { NewName = "stuck", Point = point.Number }, Token);
        var refusal = await Assert.ThrowsAsync<RequestException>(() => client.Queues.DeleteAsync("stuck", Token));
        Assert.Equal((ErrorCode.PolicyViolation, true), (refusal.Code, refusal.Message.Contains("being restored")));
        Assert.Equal(new(WasQueue: true), await client.Queues.DeleteWithResultAsync("stuck", force: true, Token));

        async Task AssertDeadLettersAsync(string source, string name, string letters)
        {
            await client.Restores.StartAsync(new(source) { NewName = name, Point = point.Number }, Token);
            await client.Restores.WaitAsync(name, null, Token);
            await client.Restores.WaitAsync(letters, null, Token);
            await using var worker = client.CreateQueueConsumer<string, string>(new() { GroupId = name });
            worker.Subscribe(name);
            (await worker.ReadAsync(Token).FirstAsync(Token)).Reject();
            await UntilAsync("the dead letter", async () => await ReadAsync(client, letters) is [{ Value: "job" }, ..]);
        }
    }

    [Fact]
    public async Task A_copy_of_a_declared_queue_has_no_length_limit_and_keeps_its_dead_letters()
    {
        using var site = new BackupSite();
        await using TestCluster cluster = await site.StartAsync("live", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        Dictionary<string, JsonElement> arguments = new() { ["x-max-length"] = JsonElement.Parse("1") };
        await client.Exchanges.DeclareQueueAsync(new("jobs", Arguments: arguments), token: Token);
        await producer.SendAsync("jobs", "k", "old", Token);
        BackupPoint point = await site.NextPointAsync();

        await client.Restores.StartAsync(new("jobs") { NewName = "copy", Point = point.Number }, Token);
        await client.Restores.WaitAsync("copy", null, Token);

        await producer.SendAsync("copy", "k", "new", Token);
        await using var worker = client.CreateQueueConsumer<string, string>(new() { GroupId = "copy" });
        worker.Subscribe("copy");
        QueueRecord<string, string> first = await worker.ReadAsync(Token).FirstAsync(Token);
        Assert.Equal("old", first.Value);
        first.Reject();
        await UntilAsync("the dead letter", async () => await ReadAsync(client, "copy.dlq") is [{ Value: "old" }]);
    }

    [Fact]
    public void The_plan_names_the_acls_that_do_not_cover_the_copy()
    {
        AclBinding literal = new("User:a", AclOperation.Read, AclResourceType.Topic, "orders");
        var empty = Metadata.ClusterImage.Empty;
        AclBinding[] acls =
        [
            literal, literal with { ResourceName = "subject:orders-value" }, literal with { ResourceName = "granted" },
            literal with { Principal = "User:b", PatternType = AclPatternType.Prefixed },
        ];
        var image = empty with { Access = empty.Access.Apply(new Metadata.AccessChanged([.. acls], [], [])) };
        Metadata.TopicImage topic = new(default, "orders", Metadata.PartitionTable.Of([]), empty.ConfigsOfGroup(""));

        Assert.Empty(RestoreNotes.OfAcls(image, image, topic, "orders"));
        Assert.Contains("by 2 ACLs", RestoreNotes.OfAcls(image, image, topic, "orders2").Single());
        Assert.Contains("by 2 ACLs", RestoreNotes.OfAcls(image, image, topic, "granted").Single());
        Assert.Contains("by 3 ACLs", RestoreNotes.OfAcls(image, empty, topic, "orders").Single());
    }
}
