using System.Text.Json.Nodes;
using Broker.Cli.Tests.Setup;
using Broker.Client.Administration;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Testing;
using Broker.Workflows.Migration.Copying;
using Xunit;
using static Broker.Cli.Tests.Commands.Migration.CopyBench;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Commands.Migration;

/// <summary>A migration succeeds only if it has seen everything, and nothing is left to do.</summary>
[Trait("Tier", "Default")]
public sealed class CutoverCommandTests(CliFixture cli) : IDisposable
{
    private const string Topic = "topics: [{name: t, partitions: 1}]";

    private readonly string _folder = Directory.CreateTempSubdirectory("cutover-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(AclResourceType.Cluster, AclBinding.ClusterName, "Describe on the cluster")]
    [InlineData(AclResourceType.Topic, "pay", "--exclude pay")]
    public async Task What_the_user_of_the_source_cannot_see_fails_every_step(
        AclResourceType type, string reserved, string problem)
    {
        await using CopyBench run = await StartWithAclsAsync();
        await run.Source.ApplyAsync("topics: [{name: t, partitions: 1}, {name: pay, partitions: 1}]");
        (await run.CopyAsync("--exclude", "pay")).Success();
        await run.Source.Acls.CreateAsync([new("User:ANONYMOUS", AclOperation.DescribeConfigs, type, reserved)], Token);

        Expect(await run.MigrateAsync("plan", "-o", _folder), problem);
        Expect(await run.MigrateAsync("verify", "--only", "records"), problem);
        Expect(await run.MigrateAsync("offsets"), problem);
        Expect(await run.CutOverAsync("--keep-target-configs"), problem, "Nothing was changed");
    }

    [Fact]
    public async Task Topics_with_names_like_those_of_internal_ones_are_moved()
    {
        await using CopyBench run = await StartAsync(cli);
        string[] names = ["__debezium-heartbeat.shop", "_confluent-ksql-default__command_topic", "_schemas"];
        foreach (string name in names)
        {
            await run.From.CreateTopicAsync(name, 1, Token);
            await WriteAsync(run.Source, name, "a");
        }

        (await run.CopyAsync()).Success();
        Assert.Matches("(?s)'_schemas' is left out.*opened 2 topics", (await run.CutOverAsync()).Success());
        (await run.CopyAsync("--prefix", "_schemas")).Success();

        foreach (string name in names)
            await run.ExpectSameAsync(name);
    }

    [Theory]
    [InlineData(false, "topic: t, operations: [Write]", "is only in the target")]
    [InlineData(false, "topic: '*', operations: [Describe], host: 192.0.2.1, deny: true", "is only in the target")]
    [InlineData(false, "transactionalId: pay, operations: [Write]", "is only in the target")]
    [InlineData(true, "topic: t, operations: [Write], deny: true", "missing from the target")]
    public async Task A_cutover_refuses_an_ACL_that_only_one_cluster_has(bool isInSource, string acl, string problem)
    {
        await using CopyBench run = await StartWithAclsAsync();
        const string Shared = """
            acls:
              - {principal: "User:ANONYMOUS", topic: "*", operations: [All]}
            """;
        await run.Source.ApplyAsync($"{Topic}\n{Shared}");
        await run.Target.ApplyAsync(Shared);
        (await run.CopyAsync()).Success();
        string single = $$"""acls: [{principal: "User:retired", {{acl}}}]""";
        await (isInSource ? run.Source : run.Target).ApplyAsync(single);

        Expect(await run.CutOverAsync(), problem, "Nothing was changed");

        await (isInSource ? run.Target : run.Source).ApplyAsync(single);
        (await run.CutOverAsync()).Success();
    }

    [Fact]
    public async Task A_cutover_refuses_a_user_that_a_source_without_ACLs_has_deleted()
    {
        await using CopyBench run = await StartAsync(cli);
        await run.Source.ApplyAsync(Topic);
        await run.Source.Users.SetPasswordAsync("app", "a-long-password", token: Token);
        foreach (string user in (string[])["app", "retired"])
            await run.Target.Users.SetPasswordAsync(user, "a-long-password", token: Token);
        (await run.CopyAsync()).Success();

        Expect(await run.CutOverAsync(), "user 'retired' is only in the target", "Nothing was changed");
    }

    [Fact]
    public async Task A_cutover_refuses_a_target_whose_upgrade_is_not_finalized()
    {
        TestClusterOptions target = new() { Brokers = 1, Settings = { ["metadata.founding.level"] = "13" } };
        await using CopyBench run =
            new(cli, await TestCluster.StartAsync(1, Token), await TestCluster.StartAsync(target, Token));
        await run.Source.ApplyAsync(Topic);
        Assert.Contains("broker cluster finalize", (await run.CopyAsync()).Error);

        Expect(await run.CutOverAsync(), "broker cluster finalize", "Nothing was changed");
        Expect(await run.OnTargetAsync("migrate", "cancel", "--keep-data"), "finalize");
        Expect(await run.OnTargetAsync("migrate", "cancel", "--keep-data", "--yes"), "finalize", "Opened 0 topics");

        await run.Target.Features.RaiseAsync(Metadata.FeatureLevel.Newest, Token);
        (await run.CutOverAsync()).Success();
    }

    [Fact]
    public async Task A_cutover_names_a_config_that_the_topics_inherit_differently()
    {
        TestClusterOptions source = new() { Brokers = 1, Settings = { ["log.segment.bytes"] = "5000000" } };
        await using CopyBench run =
            new(cli, await TestCluster.StartAsync(source, Token), await TestCluster.StartAsync(1, Token));
        await run.Source.ApplyAsync(Topic);
        (await run.CopyAsync()).Success();

        Assert.Matches("note: .*segment.bytes.*'5000000' in the source", (await run.CutOverAsync()).Success());
    }

    [Fact]
    public async Task The_plan_finds_a_group_whose_offsets_cannot_be_read()
    {
        await using CopyBench run = await StartWithAclsAsync();
        await run.Source.ApplyAsync(Topic);
        await run.Source.Groups.ResetAsync("app", [new(new("t", 0), null, new(0))], Token);
        await run.Source.ApplyAsync("""acls: [{principal: "User:other", group: app, operations: [Read]}]""");

        Expect(await run.MigrateAsync("plan", "-o", _folder), "problem: group 'app'");
        CliResult copy = await run.CopyAsync();

        copy.Success();
        Assert.Contains("warning: the cutover will refuse: group 'app'", copy.Error);
    }

    [Fact]
    public async Task A_dry_run_beside_running_clients_finds_all_that_would_stop_the_cutover()
    {
        await using CopyBench run = await StartWithAclsAsync(("offset.metadata.max.bytes", "10"));
        await run.Source.ApplyAsync("topics: [{name: t, partitions: 1}, {name: late, partitions: 1}]");
        await WriteAsync(run.Source, "t", "a");
        (await run.CopyAsync("--exclude", "late")).Success();
        await run.AppendToCopyAsync("t", BatchAt(1));
        await run.Source.Groups.ResetAsync("denied", [new(new("t", 0), null, new(0))], Token);
        await run.Target.ApplyAsync("""acls: [{principal: "User:*", group: denied, operations: [Describe]}]""");
        OffsetCommitRequest commit = new() { GroupId = "wordy" };
        commit.Topics.Add().Name = "t";
        commit.Topics[0].Partitions.Add().CommittedMetadata = "eleven long";
        await run.Source.SendToCoordinatorAsync("wordy", commit, Token);
        await run.Source.Groups.ResetAsync("app", [new(new("t", 0), null, new(0))], Token);
        await run.Target.Groups.ResetAsync("app", [new(new("t", 0), null, new(1))], Token);
        await using var member = run.Source.CreateConsumer<string, string>(new() { GroupId = "app" });
        member.Subscribe(["t"]);
        await member.ReadAsync(Token).FirstAsync(Token);

        Expect(
            await run.CutOverAsync("--dry-run"), "'late': it is not being copied", "the source was truncated",
            "group 'app': it has members in the source", "group 'denied': the target's user needs Read",
            "group 'wordy': t-0: its metadata");

        static byte[] BatchAt(long offset)
        {
            using RecordBatchBuilder builder = new();
            builder.Append(1, [1], [1]);
            byte[] batch = builder.Build().ToArray();
            RecordBatchStamp.Stamp(batch, new(offset), default);
            return batch;
        }
    }

    [Fact]
    public async Task A_repeated_cutover_finds_a_consumer_that_returned_to_the_source()
    {
        await using CopyBench run = await StartAsync(cli);
        await run.Source.ApplyAsync(Topic);
        await WriteAsync(run.Source, "t", "a b c");
        await run.Source.Groups.ResetAsync("app", [new(new("t", 0), null, new(1))], Token);
        (await run.CopyAsync()).Success();
        (await run.CutOverAsync()).Success();
        (await run.CutOverAsync()).Success();

        await using (var member = run.Source.CreateConsumer<string, string>(new() { GroupId = "app" }))
        {
            member.Subscribe(["t"]);
            await member.ReadAsync(Token).FirstAsync(Token);
            Expect(await run.CutOverAsync(), "group 'app' has members in the source");
        }

        await run.Source.Groups.ResetAsync("app", [new(new("t", 0), null, new(3))], Token);
        Expect(await run.CutOverAsync(), "group 'app' is at offset 3 of t-0 in the source, but at 1 in the target");
        (await run.CutOverAsync("--skip-group", "app")).Success();
    }

    [Fact]
    public async Task A_late_record_that_the_copy_took_along_is_not_reported()
    {
        await using CopyBench run = await StartAsync(cli);
        await run.Source.ApplyAsync(Topic);
        await WriteAsync(run.Source, "t", "a late");
        (await run.CopyAsync()).Success();

        // As a cutover does that read the source's end before the second record.
        CopyRequests requests = new(run.Target, Token);
        var copy = (await requests.ListAsync())["t"] with { CutoverEnd = 1 };
        Assert.Empty(await requests.ChangeAsync(CopyAction.CutOver, [copy]));
        await WriteAsync(run.Target, "t", "new");
        (await run.CutOverAsync()).Success();

        await WriteAsync(run.Source, "t", "later");
        Expect(await run.CutOverAsync(), "the target lacks the records of t-0 from offset 2");
    }

    [Fact]
    public async Task More_groups_move_than_are_in_flight_at_once()
    {
        await using CopyBench run = await StartAsync(cli);
        await run.Source.ApplyAsync(Topic);
        await Task.WhenAll(Enumerable.Range(0, 300).Select(
            n => run.Source.Groups.ResetAsync($"g{n}", [new(new("t", 0), null, new(0))], Token)));
        (await run.CopyAsync()).Success();

        JsonNode result = JsonNode.Parse((await run.CutOverAsync("--format", "json")).Success())!;

        Assert.Equal(300, result["groups"]!.AsArray().Count);
        Assert.Equal(300, (await run.Target.Groups.ListAsync(Token)).Groups.Count);
    }

    private static void Expect(CliResult result, params string[] problems) => Assert.True(
        result.Code == 3 && problems.All(result.Output.Contains), $"{result.Code}: {result.Output}{result.Error}");

    /// <summary>A resource is open until it has an ACL, and then allows only what its ACLs allow.</summary>
    private async Task<CopyBench> StartWithAclsAsync(params (string Key, string Value)[] ofTarget)
    {
        TestCluster[] both = await Task.WhenAll(StartOneAsync([]), StartOneAsync(ofTarget));
        return new(cli, both[0], both[1]);

        static Task<TestCluster> StartOneAsync((string Key, string Value)[] own) => TestCluster.StartAsync(
            new TestClusterOptions
            {
                Brokers = 1,
                Settings = own.Append(("authorizer.class.name", "StandardAuthorizer"))
                    .Append(("allow.everyone.if.no.acl.found", "true")).ToDictionary(),
            },
            Token);
    }
}
