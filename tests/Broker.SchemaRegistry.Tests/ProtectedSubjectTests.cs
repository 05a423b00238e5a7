using System.Net.Http.Headers;
using System.Text;
using Broker.Client;
using Broker.Model.Acls;
using Broker.SchemaRegistry.Tests.Support;
using Broker.Testing;
using static Broker.SchemaRegistry.Tests.Support.Samples;

namespace Broker.SchemaRegistry.Tests;

/// <summary>The records of a protected topic keep their schemas.</summary>
public sealed class ProtectedSubjectTests(OneBroker broker) : IClassFixture<OneBroker>
{
    private const int NotPermitted = 42205;
    private const string Strategy = "confluent.value.subject.name.strategy";
    private const string DeadLetterTopic = "errors.deadletterqueue.topic.name";

    private RestClient Rest => broker.Rest;

    [Theory]
    [InlineData("values", "values-value", "TopicNameStrategy")]
    [InlineData("keys", "keys-key", "TopicNameStrategy")]
    [InlineData("unset", "unset-shop.Order", "TopicNameStrategy")]
    [InlineData("titled", "titled-an-order", "TopicRecordNameStrategy")]
    [InlineData("records", "shop.Order", "RecordNameStrategy")]
    public async Task A_subject_can_only_be_soft_deleted_until_the_protection_is_lifted(
        string topic, string subject, string strategy)
    {
        await using BrokerClient client = await broker.Cluster.ConnectAsync(Token);
        await broker.Cluster.CreateTopicAsync(topic, With(strategy), Token);
        await client.Protections.AddAsync(new(topic), token: Token);
        int id = await Rest.RegisterAsync(subject, AvroOf(topic));
        await Rest.RegisterAsync($"{topic}-other-value", AvroOf(topic));

        await RefusedAsync(subject, topic);
        await Rest.TextAsync($"DELETE /subjects/{subject}");
        await RefusedAsync(subject, topic);
        await PurgeAsync(Rest, $"{topic}-other-value");
        await Rest.TextAsync($"GET /schemas/ids/{id}");

        await client.Protections.RemoveAsync(new(topic), Token);
        await Rest.TextAsync($"DELETE /subjects/{subject}?permanent=true");
    }

    [Fact]
    public async Task A_referenced_schema_stays_and_an_import_replaces_nothing()
    {
        const string Referrer =
            """{"schema":"[\"Part\"]","references":[{"name":"Part","subject":"part","version":1}]}""";
        await using BrokerClient client = await broker.Cluster.ConnectAsync(Token);
        await broker.Cluster.CreateTopicAsync("whole", With("TopicNameStrategy"), Token);
        await client.Protections.AddAsync(new("whole"), token: Token);
        await Rest.RegisterAsync("part", AvroOf("Part"));
        int id = (int)(await Rest.JsonAsync("POST /subjects/whole-value/versions", Referrer))["id"]!;
        await Rest.TextAsync("DELETE /subjects/whole-value");
        await Rest.TextAsync("DELETE /subjects/part");

        await RefusedAsync("whole-value", "whole");
        await Rest.RefusedAsync(42206, "DELETE /subjects/part?permanent=true");
        await Rest.TextAsync("PUT /mode/whole-value?force=true", """{"mode":"IMPORT"}""");
        foreach ((int other, int version) in ((int, int)[])[(id, 2), (id + 1000, 1)])
        {
            await Rest.RefusedAsync(
                NotPermitted, "POST /subjects/whole-value/versions",
                $$"""{"schema":"\"int\"","id":{{other}},"version":{{version}}}""");
        }

        Assert.Contains("Part", await Rest.TextAsync($"GET /schemas/ids/{id}"));
        await Rest.TextAsync("GET /subjects/part/versions/1?deleted=true");
    }

    [Fact]
    public async Task A_protected_dead_letter_topic_keeps_the_subjects_of_its_sources()
    {
        await using BrokerClient client = await broker.Cluster.ConnectAsync(Token);
        foreach (string topic in (string[])["parked", "events"])
            await broker.Cluster.CreateTopicAsync(topic, With("TopicNameStrategy"), Token);
        foreach (string queue in (string[])["mail", "sms"])
            await client.Queues.CreateAsync(queue, token: Token);
        Dictionary<string, string?> parks = new() { [DeadLetterTopic] = "parked" };
        await client.Queues.ConfigureAsync("sms", parks, Token);
        await client.Queues.ConfigureAsync("audit", parks, Token);
        await client.Protections.AddAsync(new("mail.dlq"), token: Token);
        await client.Protections.AddAsync(new("parked"), token: Token);
        foreach (string source in (string[])["mail", "sms", "events"])
            await Rest.RegisterAsync($"{source}-value", AvroOf(source));
        await using var consumer = client.CreateQueueConsumer<string, string>(new() { GroupId = "audit" });
        consumer.Subscribe("events");

        await RefusedAsync("mail-value", "mail.dlq");
        await RefusedAsync("sms-value", "parked");
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while ((await Rest.SendAsync("DELETE /subjects/events-value?permanent=true")).Status != 422)
            await Task.Delay(50, deadline.Token);
        await RefusedAsync("events-value", "parked");
    }

    [Fact]
    public async Task A_name_strategy_does_not_freeze_the_subjects_of_another_team()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        foreach (string team in (string[])["red", "blue"])
        {
            await client.Users.SetPasswordAsync(team, "secret", token: Token);
            await client.Acls.CreateAsync([Grant(team, $"{team}."), Grant(team, $"subject:{team}.")], Token);
        }

        await cluster.CreateTopicAsync("red.all", With("RecordNameStrategy"), Token);
        await client.Protections.AddAsync(new("red.all"), token: Token);
        using RestClient red = Connect("red", "secret"), blue = Connect("blue", "secret");
        using RestClient admin = Connect("admin", cluster.Security!.Admin.Password!);
        foreach (string subject in (string[])["red.Order", "blue.Order", "blue.Refund"])
            await admin.RegisterAsync(subject, AvroOf(subject));

        await red.RefusedAsync(NotPermitted, "DELETE /subjects/red.Order?permanent=true");
        await PurgeAsync(blue, "blue.Order");
        await admin.RefusedAsync(NotPermitted, "DELETE /subjects/blue.Refund?permanent=true");
        await client.Teams.SetAsync(new("blue."), Token);
        await PurgeAsync(admin, "blue.Refund");

        static AclBinding Grant(string user, string prefix) =>
            new($"User:{user}", AclOperation.All, AclResourceType.Topic, prefix)
            {
                PatternType = AclPatternType.Prefixed,
            };

        RestClient Connect(string user, string password)
        {
            var rest = new RestClient(cluster[1].SchemaRegistryUrl);
            rest.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
                "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));
            return rest;
        }
    }

    private static TopicSettings With(string strategy) =>
        new() { Partitions = 1, Configs = new Dictionary<string, string?> { [Strategy] = strategy } };

    private static async Task PurgeAsync(RestClient rest, string subject)
    {
        await rest.TextAsync($"DELETE /subjects/{subject}");
        await rest.TextAsync($"DELETE /subjects/{subject}?permanent=true");
    }

    private async Task RefusedAsync(string subject, string topic)
    {
        foreach (string path in (string[])[subject, $"{subject}/versions/1", $"{subject}/versions/latest"])
        {
            var error = await Rest.RefusedAsync(NotPermitted, $"DELETE /subjects/{path}?permanent=true");
            Assert.StartsWith($"'{topic}' is protected, so subject '{subject}'", $"{error["message"]}");
        }
    }
}
