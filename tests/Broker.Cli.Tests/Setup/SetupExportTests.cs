using Broker.Client;
using Broker.Client.Tests;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;
using Broker.Yaml;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Setup;

/// <summary>Against a scripted broker like Kafka 3: without admin operations and group configs.</summary>
public sealed class SetupExportTests
{
    private static readonly (string Resource, string Name, string? Value, sbyte Source)[] Configs =
    [
        ("orders", "retention.ms", "1000", 1), ("orders", "segment.bytes", "1073741824", 4),
        ("orders", "confluent.placement.constraints", "{}", 1), ("orders", "unclean.leader.election.enable", "true", 1),
        ("", "num.io.threads", "16", 3), ("1", "listener.name.a.ssl.key.password", null, 2),
        ("1", "log.retention.hours", "720", 4),
    ];

    private int _configRequests;

    [Theory]
    [InlineData("retention.ms", "-1", null, "-1")]
    [InlineData("retention.ms", "2592000000", null, "2592000000")]
    [InlineData("retention.ms", "604800000", null, null)]
    [InlineData("retention.ms", "-1", "1000", "1000")]
    [InlineData("cleanup.policy", "compact", null, "compact")]
    [InlineData("segment.ms", "1000", null, null)]
    public void A_topic_of_Kafka_gets_its_inherited_retention(string key, string inherited, string? own, string? result)
    {
        Resource topic = new("orders") { [key] = own, Inherited = { [key] = inherited } };

        SetupExport.WriteInheritedRetention(topic);

        Assert.Equal(result, topic[key]);
    }

    [Fact]
    public async Task An_export_from_Kafka_is_valid_and_lists_what_it_leaves_out()
    {
        await using ScriptedBroker kafka = Kafka(["orders", "_schemas", "__consumer_offsets"]);
        await using BrokerClient client = await kafka.ConnectAsync(Token);
        SetupExport export = await SetupExport.ReadAsync(client, SetupScope.Everything, Token);
        string yaml = YamlOutput.Of(export.ToDocument());

        Assert.Equal(
            """
            version: 1
            cluster:
              configs:
                num.io.threads: 16
            brokers: []
            topics:
              - name: orders
                partitions: 1
                replicationFactor: 1
                configs:
                  retention.ms: 1000
            queues: []
            groups: []
            quotas:
              - user: "*"
                producer_byte_rate: 1MiB
                controller_mutation_rate: 5
            users:
              - name: app
                passwordEnv: PASSWORD_APP
            acls:
              - principal: User:app
                topic: orders
                operations: [Read]

            """,
            yaml);
        string[] omitted =
        [
            "confluent.placement", "unclean.leader", "num.io.threads", "ssl.key.password", "log.retention.hours=720",
            "_schemas", "vendor_byte_rate", "PASSWORD_APP", "Group:staff", "DelegationToken", "'teams'",
        ];
        Assert.All(omitted, text => Assert.Contains(text, string.Join('\n', export.Notes)));
        Assert.Empty((await client.PlanAsync(yaml, Pruning)).Changes);
    }

    [Fact]
    public async Task An_export_from_Kafka_prunes_nothing_if_its_user_is_denied_a_name()
    {
        await using ScriptedBroker kafka = Kafka(["shop"]);
        kafka.On<MetadataRequest>(ApiKey.Metadata, request =>
        {
            MetadataResponse response = Metadata(kafka, request.Topics is null ? ["shop"] : []);
            if (request.Topics?.Any(topic => topic.Name == "orders") == true)
                response.Topics.Add(new() { Name = "orders", ErrorCode = ErrorCode.TopicAuthorizationFailed });
            return response;
        });
        await using BrokerClient client = await kafka.ConnectAsync(Token);

        Assert.Contains("prefixes: [\"(partial export)\"]", await client.ExportAsync());
        Assert.Contains("prefixes: [sh]", await client.ExportAsync(new(["sh"], [])));
    }

    [Fact]
    public async Task Thousands_of_topics_take_few_requests()
    {
        List<string> topics = [.. Enumerable.Range(0, 3000).Select(i => $"old{i}")];
        await using ScriptedBroker kafka = Kafka(topics);
        List<bool> dryRuns = [];
        kafka.On<CreateTopicsRequest>(ApiKey.CreateTopics, request =>
        {
            dryRuns.Add(request.ValidateOnly);
            CreateTopicsResponse response = new();
            foreach (var topic in request.Topics)
                response.Topics.Add().Name = topic.Name;
            topics.AddRange(request.ValidateOnly ? [] : request.Topics.Select(topic => topic.Name));
            return response;
        });
        await using BrokerClient client = await kafka.ConnectAsync(Token);

        string yaml = await client.ExportAsync(new([], [ResourceKinds.Topics]));
        Assert.Equal(15, _configRequests);
        Assert.True(await (await client.PlanAsync(yaml.Replace("old", "new"))).ApplyAsync());
        Assert.InRange(dryRuns.Count, 30, 32);
        Assert.Equal(dryRuns.OrderDescending(), dryRuns);
    }

    private static MetadataResponse Metadata(ScriptedBroker kafka, List<string> topics)
    {
        MetadataResponse response = new() { ControllerId = ScriptedBroker.Id };
        response.Brokers.Add(
            new() { NodeId = ScriptedBroker.Id, Host = kafka.Address.Host, Port = kafka.Address.Port });
        foreach (string name in topics)
            response.Topics.Add(new() { Name = name, Partitions = { new() { ReplicaNodes = { ScriptedBroker.Id } } } });
        return response;
    }

    private static DescribeAclsResponse Acls()
    {
        DescribeAclsResponse response = new();
        foreach ((int type, string principal) in new[] { (2, "User:app"), (2, "Group:staff"), (6, "User:app") })
        {
            var resource = response.Resources.Add();
            (resource.ResourceType, resource.ResourceName, resource.PatternType) = ((sbyte)type, "orders", 3);
            resource.Acls.Add(new() { Principal = principal, Host = "*", Operation = 3, PermissionType = 3 });
        }

        return response;
    }

    private static DescribeClientQuotasResponse Quotas()
    {
        DescribeClientQuotasResponse response = new() { Entries = new() };
        var entry = response.Entries.Add();
        entry.Entity.Add(new() { EntityType = "user", EntityName = null });
        entry.Values.Add(new() { Key = "producer_byte_rate", Value = 1 << 20 });
        entry.Values.Add(new() { Key = "controller_mutation_rate", Value = 5 });
        entry.Values.Add(new() { Key = "vendor_byte_rate", Value = 5 });
        return response;
    }

    private ScriptedBroker Kafka(List<string> topics)
    {
        ScriptedBroker kafka = new() { MaxVersions = { [ApiKey.ListConfigResources] = 0 } };
        kafka.On<MetadataRequest>(ApiKey.Metadata, request => Metadata(kafka, request.Topics is null ? topics : []));
        kafka.On<DescribeConfigsRequest>(ApiKey.DescribeConfigs, Describe);
        kafka.On<IRequest>(ApiKey.ListPartitionReassignments, _ => new ListPartitionReassignmentsResponse());
        kafka.On<IRequest>(ApiKey.ListGroups, _ => new ListGroupsResponse { Groups = { new() { GroupId = "g" } } });
        kafka.On<IRequest>(ApiKey.DescribeAcls, _ => Acls());
        kafka.On<IRequest>(ApiKey.DescribeClientQuotas, _ => Quotas());
        kafka.On<IRequest>(ApiKey.DescribeUserScramCredentials, _ => new DescribeUserScramCredentialsResponse
        {
            Results = { new() { User = "app", CredentialInfos = { new() { Mechanism = 2, Iterations = 4096 } } } },
        });
        return kafka;
    }

    private DescribeConfigsResponse Describe(DescribeConfigsRequest request)
    {
        _configRequests++;
        DescribeConfigsResponse response = new();
        foreach (var resource in request.Resources)
        {
            var result = response.Results.Add();
            (result.ResourceType, result.ResourceName) = (resource.ResourceType, resource.ResourceName);
            result.ErrorCode = resource.ResourceType is 2 or 4 ? ErrorCode.None : ErrorCode.InvalidRequest;
            foreach (var (_, name, value, source) in Configs.Where(each => each.Resource == resource.ResourceName))
                result.Configs.Add(new() { Name = name, Value = value, ConfigSource = source });
        }

        return response;
    }
}
