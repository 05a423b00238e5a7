using System.Text;
using System.Text.Json.Nodes;
using Broker.Cli.Input;
using Broker.Cli.Tests.Setup;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Groups;
using Broker.Client.SchemaRegistry;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Messages;
using Broker.Testing;
using Broker.Workflows.Migration;
using Broker.Workflows.Migration.Groups;
using Broker.Workflows.Migration.Planning;
using Broker.Workflows.Migration.Records;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Commands.Migration;

/// <summary>Between two clusters, with a copier that behaves like MirrorMaker.</summary>
[Trait("Tier", "Default")]
public sealed class MigrateCommandTests(CliFixture cli) : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("migrate-").FullName;
    private TestCluster[] _clusters = [];
    private RegistryConnection[] _registries = [];
    private BrokerClient _source = null!;
    private BrokerClient _target = null!;

    public async ValueTask InitializeAsync()
    {
        TestClusterOptions source = new() { Brokers = 1, Settings = { ["log.retention.ms"] = "-1" } };
        _clusters = await Task.WhenAll(
            TestCluster.StartSecureAsync(source, Token), TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token));
        (_source, _target) = (await _clusters[0].ConnectAsync(Token), await _clusters[1].ConnectAsync(Token));
        _registries = [.. _clusters.Zip(
            [_source, _target], (each, client) => new RegistryConnection(null, null, each.ClientOptions, client))];
    }

    public async ValueTask DisposeAsync()
    {
        Array.ForEach(_registries, registry => registry.Dispose());
        await _source.DisposeAsync();
        await _target.DisposeAsync();
        foreach (TestCluster cluster in _clusters)
            await cluster.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_cluster_moves_with_its_queues_configs_ACLs_and_groups()
    {
        const string Declared = """
            topics: [{name: t, partitions: 1, configs: {message.timestamp.type: LogAppendTime}}]
            queues: [{name: jobs, partitions: 1, ttl: 1d}]
            quotas: [{user: app, producer_byte_rate: 1}]
            acls:
              - {principal: "User:app", topic: t, operations: [Read]}
              - {principal: "User:app", topic: "*", operations: [Write], deny: true}
            """;
        await _source.ApplyAsync(Declared);
        await WriteAsync(_source, "t", "a b", commits: true);
        await WriteAsync(_source, "t", "aborted", commits: false);
        await WriteAsync(_source, "t", "c d", commits: true);
        await WriteAsync(_source, "jobs", "j k l");
        await _source.ApplyAsync(Declared.Replace("ttl:", "maxLength: 1, ttl:")
            .Replace("Time}", "Time, broker.value.schema.validation: id}"));
        await CommitAsync(_source, "connect-sink", "t", 6);
        await _source.Queues.ResetAsync("share", [new(new("t", 0), null, new(3))], Token);
        await CommitAsync(_source, "audit", "jobs", 0);
        await _source.Queues.ResetAsync("jobs", [new(new("jobs", 0), null, new(2))], Token);
        string before = await _source.ExportAsync();

        (await RunAsync("plan", "-o", _folder)).Success();
        Assert.DoesNotContain(_clusters[0].Security!.Admin.Password!, Read("mm2.properties"));
        await _target.ApplyAsync("topics: [{name: jobs, partitions: 1}]");
        await _target.ApplyAsync(Read("mirror.yaml"), Defaults with { ConvertsTopics = true });
        await CopyAsync("jobs");
        CliResult early = await RunAsync("verify");
        Assert.Contains("lagging: t", early.Output);
        Assert.Equal(3, early.Code);
        await CopyAsync("t");
        Assert.True((bool)JsonNode.Parse((await RunAsync("verify", "--format", "json")).Success())!["complete"]!);
        Assert.Contains("group 'audit' has not read", await MoveAsync("jobs"));
        (await RunAsync("offsets")).Success();
        Assert.Contains("schema.validation", await _target.ApplyAsync(Read("final.yaml")));

        Assert.Equal(3, (await PositionAsync("connect-sink")).Offset);
        Assert.Equal(2, (await _target.Queues.ListOffsetsAsync("share", Token)).Single().StartOffset?.Value);
        Assert.Equal(2, (await _target.Queues.ListOffsetsAsync("jobs", Token)).Single().StartOffset?.Value);
        Assert.Empty(await DifferencesAsync());
        Assert.Equal(before, await _source.ExportAsync());

        await _target.ApplyAsync(
            """{topics: [{name: t}], acls: [{principal: "User:app", topic: t, operations: [All]}]}""", Pruning);
        ISchemaRegistryClient registry = await _registries[0].GetAsync(Token);
        await registry.RegisterAsync("s", new(SchemaType.Avro, "\"string\""), token: Token);
        string differences = await DifferencesAsync();
        Assert.Contains("retention.ms is '604800000' in the target, but should be '-1'", differences);
        Assert.Matches("(?i)deny.*missing from the target", differences);
        Assert.Contains("only in the target", differences);
        Assert.Contains("import s version 1", differences);
    }

    [Fact]
    public async Task A_listing_that_the_source_lacks_is_named_by_plan_and_verify()
    {
        await using TestCluster open = await TestCluster.StartAsync(1, Token);
        await open.CreateTopicAsync("t", 1, Token);
        string[] clusters = ["--from", open.BootstrapServers, "--profile", ProfileOf(1)];

        CliResult plan = await cli.RunAsync(["migrate", "plan", "-o", _folder, .. clusters]);
        CliResult verify = await cli.RunAsync(["migrate", "verify", .. clusters]);

        Assert.All(
            [plan, verify], result => Assert.Matches("note: .* does not list acls.*SECURITY_DISABLED", result.Output));
    }

    [Fact]
    public async Task What_the_target_refuses_is_one_problem()
    {
        await using TestCluster open = await TestCluster.StartAsync(1, Token);
        await _source.ApplyAsync(
            """{topics: [{name: t}], acls: [{principal: "User:a", topic: t, operations: [Read]}]}""");

        CliResult plan = await cli.RunAsync(
            "migrate", "plan", "-o", _folder, "--from-profile", ProfileOf(0), "-b", open.BootstrapServers);

        Assert.Matches("problem: in the target: .*cannot list ACLs", plan.Output);
        Assert.DoesNotContain("Nothing was changed", plan.Output);
    }

    [Fact]
    public async Task Records_that_the_source_would_now_refuse_are_copied()
    {
        await _source.ApplyAsync("topics: [{name: t, partitions: 1}]");
        await using Producer producer = _source.CreateProducer();
        await producer.SendAsync(new() { Topic = "t", Value = new byte[1] }, Token);
        await _source.ApplyAsync("""
            topics:
              - {name: t, configs: {cleanup.policy: compact, retention.ms: 7d}}
              - {name: keyed, partitions: 1, configs: {cleanup.policy: compact}}
            """, SetupRuns.Accepting);
        await WriteAsync(_source, "keyed", "a");

        MigrationPlan plan = await PlanAsync(new(Pair()));

        Assert.Empty(plan.Findings.Problems);
        Assert.Contains("'t'", Assert.Single(plan.Findings.Notes, note => note.Contains("without a key")));
        Assert.Equal("-1", (await Pair().Target.TopicsAsync())["t"].Configs.Own["retention.ms"]);
        await CopyAsync("t");
        await CopyAsync("keyed");
        MigrationPlan resumed = new(Pair()) { Scan = "none" };
        await resumed.CreateAsync();
        Assert.Empty(resumed.Findings.Problems);
        Assert.Empty(await DifferencesAsync());
        await _target.ApplyAsync(plan.Files[MigrationPlan.FinalFile], SetupRuns.Accepting);
        Assert.True(ClusterLogs.IsCompacted((await Pair().Target.TopicsAsync())["t"].Configs));
        Assert.Empty(await DifferencesAsync());
    }

    [Fact]
    public async Task The_size_limits_follow_the_largest_record_before_compression()
    {
        await _source.ApplyAsync("topics: [{name: t, partitions: 1}]");
        await using Producer producer = _source.CreateProducer(new() { Compression = CompressionType.Gzip });
        await producer.SendAsync(new() { Topic = "t", Value = new byte[34_000_000] }, Token);

        await ExpectAsync(new(Pair()) { Scan = "all" }, 35_077_777);
        await ExpectAsync(new(Pair()) { MaxRecordBytes = 50_000_000 }, 51_077_777);

        async Task ExpectAsync(MigrationPlan plan, long limit)
        {
            Assert.Empty((await PlanAsync(plan)).Findings.Problems);
            Assert.Contains($"max.request.size = {limit}", plan.Files[MigrationPlan.MirrorMakerFile]);
            Assert.Equal($"{limit}", (await Pair().Target.TopicsAsync())["t"].Configs.Own["max.message.bytes"]);
            Verification configs = new(Pair()) { Parts = ["configs"] };
            await configs.RunAsync();
            Assert.Empty(configs.Findings.Problems);
        }
    }

    [Fact]
    public async Task Jobs_that_will_not_be_copied_are_a_problem()
    {
        await _source.ApplyAsync("declaredQueues: [{name: busy}, {name: drained}]");
        await WriteAsync(_source, "busy", "a");
        MigrationPlan plan = new(Pair());

        await plan.CreateAsync();

        Assert.Contains("'busy' are not copied", Assert.Single(plan.Findings.Problems));
    }

    [Fact]
    public async Task A_user_must_be_able_to_see_every_selected_topic()
    {
        await _source.Users.SetPasswordAsync("team", "secret-X", token: Token);
        await _source.ApplyAsync(
            """acls: [{principal: "User:team", topic: a., prefixed: true, operations: [Describe]}]""");
        await using BrokerClient team = BrokerClient.Create(
            _clusters[0].ClientOptions with { Sasl = new() { Username = "team", Password = "secret-X" } });
        ClusterPair pair = Pair() with { Source = new(team, null, Token) };
        Verification all = new(pair) { Parts = [] };

        await all.RunAsync();

        Assert.Collection(
            all.Findings.Problems,
            problem => Assert.Contains("the topic '*'", problem),
            problem => Assert.Contains("Describe on the cluster", problem));
        pair = pair with { Selection = new(["a.", "b."], []) };
        Assert.Contains("prefix 'b.'", Assert.Single(await SourceVisibility.CheckNamesAsync(pair)));
    }

    [Fact]
    public async Task Exchanges_and_groups_that_the_user_cannot_see_are_problems()
    {
        await _source.Users.SetPasswordAsync("team", "secret-X", token: Token);
        await _source.ApplyAsync("""
            groups: [{name: app, configs: {share.auto.offset.reset: earliest}}]
            exchanges: [{name: pay, type: direct}]
            acls:
              - {principal: "User:team", cluster: true, operations: [Describe]}
              - {principal: "User:team", topic: "*", operations: [Describe]}
              - {principal: "User:team", topic: pay, operations: [All], deny: true}
            """);
        await using BrokerClient team = BrokerClient.Create(
            _clusters[0].ClientOptions with { Sasl = new() { Username = "team", Password = "secret-X" } });

        Assert.Collection(
            await SourceVisibility.CheckAsync(Pair() with { Source = new(team, null, Token) }),
            problem => Assert.Contains("has exchanges that its user cannot see", problem),
            problem => Assert.Contains("has groups that its user cannot see", problem));
        Assert.Empty(await SourceVisibility.CheckAsync(Pair()));
    }

    [Fact]
    public async Task Topics_that_a_DENY_hides_from_the_user_are_reported_unless_they_are_excluded()
    {
        await _source.Users.SetPasswordAsync("team", "secret-X", token: Token);
        await _source.ApplyAsync("""
            topics: [{name: pay}, {name: hr.staff}]
            acls:
              - {principal: "User:team", cluster: true, operations: [Describe]}
              - {principal: "User:team", topic: "*", operations: [Describe]}
              - {principal: "User:team", topic: pay, operations: [All], deny: true}
              - {principal: "User:*", topic: hr., prefixed: true, operations: [Describe], deny: true}
              - {principal: "User:other", topic: open, operations: [Describe], deny: true}
            """);
        await using BrokerClient team = BrokerClient.Create(
            _clusters[0].ClientOptions with { Sasl = new() { Username = "team", Password = "secret-X" } });
        ClusterPair pair = Pair() with { Source = new(team, null, Token) };
        Verification all = new(pair) { Parts = [] };

        await all.RunAsync();

        Assert.Collection(
            all.Findings.Problems.Where(problem => problem.Contains("an ACL hides")).Order(),
            problem => Assert.EndsWith("--exclude 'hr.*'", problem),
            problem => Assert.EndsWith("--exclude pay", problem));
        Assert.DoesNotContain(
            await SourceVisibility.CheckAsync(pair with { Selection = new([], ["hr.*", "pay"]) }),
            problem => problem.Contains("topic"));
        Assert.Contains(
            await SourceVisibility.CheckAsync(pair with { Selection = new([], ["hr.-*", "pay"]) }),
            problem => problem.EndsWith("--exclude 'hr.*'", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_group_is_set_only_when_that_is_exact()
    {
        const string Declared = """
            topics:
              - {name: t, partitions: 1, configs: {retention.ms: -1}}
              - {name: app-s-changelog, partitions: 1, configs: {retention.ms: -1, cleanup.policy: compact}}
            """;
        await _source.ApplyAsync(Declared);
        await _target.ApplyAsync(Declared);
        await WriteAsync(_source, "t", "a b", commits: true);
        await WriteAsync(_source, "t", "c d", commits: true);
        await WriteAsync(_source, "app-s-changelog", "k");
        await CopyAsync("t");
        await CommitAsync(_source, "app", "t", 4, "stream time");
        await CommitAsync(_source, "sdk", "t", 1, "broker-sdk/1:1:1:CA==");

        Assert.Contains("holds its state", await MoveAsync("app"));
        await CopyAsync("app-s-changelog");
        await new OffsetMigration(Pair()) { IsDryRun = true }.RunAsync();
        Assert.Empty(await _target.Groups.ListOffsetsAsync("app", Token));
        Assert.Empty(await MoveAsync("app") + await MoveAsync("sdk") + await MoveAsync("app"));
        Assert.Equal(new(new("t", 0), 3, "stream time"), await PositionAsync("app"));
        Assert.Equal(new(new("t", 0), 1, "broker-sdk/1:1:1:BA=="), await PositionAsync("sdk"));

        await WriteAsync(_target, "t", "d", commits: false);
        Assert.Contains("aborted copies up to offset 4", await MoveAsync("app"));
        await CommitAsync(_target, "app", "t", 4);
        Assert.Contains("--rewind", await MoveAsync("app"));
        await using (var member = _source.CreateConsumer<byte[], byte[]>(new() { GroupId = "sdk" }))
        {
            member.Subscribe("t");
            await member.ReadAsync(Token).FirstAsync(Token);
            Assert.Contains("members in the source", await MoveAsync("sdk"));
        }

        Assert.Empty(await DifferencesAsync());
        await using Producer open = _source.CreateProducer(
            new() { TransactionalId = "open", TransactionTimeout = TimeSpan.FromMinutes(10) });
        await using var transaction = await open.BeginTransactionAsync(Token);
        await open.SendAsync(new() { Topic = "t", Value = ProducerRecord.Empty }, Token);
        Assert.Contains("open transaction", await DifferencesAsync());
        await Assert.ThrowsAsync<UsageException>((Pair() with { Target = new(_source, null, Token) }).CheckAsync);
        await Assert.ThrowsAsync<UsageException>((Pair() with { Selection = new(["typo"], []) }).CheckAsync);
        await Assert.ThrowsAsync<UsageException>((Pair() with { Selection = new(["app", "typo"], []) }).CheckAsync);
        await (Pair() with { Selection = new(["app", "t"], []) }).CheckAsync();

        await _source.ApplyAsync("topics: [{name: drained, partitions: 1}]");
        await _target.ApplyAsync("topics: [{name: drained, partitions: 1}]");
        await WriteAsync(_source, "drained", "a b");
        await _source.Admin.DeleteRecordsAsync(new("drained", 0), null, Token);
        await CommitAsync(_source, "done", "drained", 2);
        Assert.Empty(await MoveAsync("done"));
        await WriteAsync(_target, "drained", "new");
        Assert.Contains("may be new", await MoveAsync("done"));

        await _target.ApplyAsync($"topics: [{{name: {MirrorPositions.Topic}, partitions: 1}}]");
        await using var mirror = _target.CreateProducer<string, string>();
        const string Key = """["MirrorSourceConnector",{"cluster":"old","partition":0,"topic":"t"}]""";
        await mirror.SendAsync(MirrorPositions.Topic, Key, """{"offset":4}""", Token);
        await mirror.SendAsync(MirrorPositions.Topic, "[]", "other", Token);
        var positions = await PartitionScan.RunAsync(Pair(), [new("t", 0)], (_, at) => at.Mirrored(), _ => null);
        Assert.Equal(4, positions.Values.Single()?.Offset);
    }

    [Fact]
    public async Task A_group_is_not_set_while_its_first_commit_in_a_partition_is_pending()
    {
        const string Declared = "topics: [{name: t, partitions: 1}, {name: u, partitions: 1}]";
        await _source.ApplyAsync(Declared);
        await _target.ApplyAsync(Declared);
        await WriteAsync(_source, "u", "a", commits: true);
        await CommitAsync(_source, "app", "t", 0);
        InitProducerIdRequest start = new() { TransactionalId = "w", TransactionTimeoutMs = 600_000 };
        InitProducerIdResponse producer;
        while ((producer = await _source.SendToControllerAsync(start, Token)).ErrorCode
            == ErrorCode.ConcurrentTransactions)
        {
            await Task.Delay(10, Token);
        }

        TxnOffsetCommitRequest commit = new() { TransactionalId = "w", GroupId = "app" };
        (commit.ProducerId, commit.ProducerEpoch) = (producer.ProducerId, producer.ProducerEpoch);
        commit.Topics.Add().Name = "u";
        commit.Topics[0].Partitions.Add().CommittedOffset = 1;
        TxnOffsetCommitResponse pending = await _source.SendToCoordinatorAsync("app", commit, Token);
        Assert.Equal(ErrorCode.None, pending.Topics[0].Partitions[0].ErrorCode);

        Assert.Contains("a transaction is open", await MoveAsync("app"));
        Assert.Empty(await _target.Groups.ListOffsetsAsync("app", Token));
    }

    private static async Task WriteAsync(BrokerClient client, string topic, string values, bool? commits = null)
    {
        await using Producer producer = client.CreateProducer(new() { TransactionalId = commits is null ? null : "w" });
        await using var transaction = commits is null ? null : await producer.BeginTransactionAsync(Token);
        ProducerRecord record = new() { Topic = topic, Headers = [new("h", null)] };
        foreach (byte[] value in values.Split(' ').Select(text => Encoding.UTF8.GetBytes(text)))
            await producer.SendAsync(record with { Key = value, Value = value }, Token);
        if (transaction is null)
            return;

        // The marker is written after the response.
        long end = await EndAsync(client, topic, Isolation.ReadUncommitted);
        await (commits is true ? transaction.CommitAsync(Token) : transaction.AbortAsync());
        while (await EndAsync(client, topic, Isolation.ReadCommitted) <= end)
            await Task.Delay(10, Token);
    }

    private static async Task<long> EndAsync(BrokerClient client, string topic, Isolation isolation) =>
        (await client.Partitions.ListOffsetsAsync([new(topic, 0)], StartPosition.Latest, isolation, Token))
            .Values.Single().Value;

    private static GroupListing Listing(string group) => new(group, "Empty", "", "", default);

    private static Task CommitAsync(BrokerClient client, string group, string topic, long offset, string text = "") =>
        new GroupMove(Listing(group)) { Offsets = { new(new(topic, 0), 0, offset, text) } }.CommitAsync(client, Token);

    private async Task<GroupPosition> PositionAsync(string group) =>
        (await GroupPositions.ReadAsync(Pair().Target, Listing(group), isStable: true)).Single();

    private async Task<MigrationPlan> PlanAsync(MigrationPlan plan)
    {
        await plan.CreateAsync();
        await _target.ApplyAsync(plan.Files[MigrationPlan.MirrorFile]);
        return plan;
    }

    private async Task CopyAsync(string topic)
    {
        await using ClusterLogs logs = new(Pair().Source);
        await using Producer producer = _target.CreateProducer();
        await foreach (var each in logs.Read(new(topic, 0), 0, await EndAsync(_source, topic, Isolation.ReadCommitted)))
        {
            ProducerRecord copy = new() { Topic = topic, Key = each.Key, Value = each.Value, Headers = each.Headers };
            await producer.SendAsync(copy with { Timestamp = each.Timestamp }, Token);
        }
    }

    private ClusterPair Pair() => new(new(_source, null, Token), new(_target, null, Token), new([], []))
    {
        SourceRegistry = _registries[0],
        TargetRegistry = _registries[1],
    };

    private async Task<string> MoveAsync(string group)
    {
        OffsetMigration run = new(Pair()) { Names = [group] };
        await run.RunAsync();
        GroupMove move = run.Groups.Single();
        Assert.Equal(move.IsExact, move.IsSet);
        return string.Join('\n', move.Errors.Concat(move.Inexact).Concat(move.Notes));
    }

    private async Task<string> DifferencesAsync()
    {
        Verification run = new(Pair());
        await run.RunAsync();
        var records = run.Partitions.Select(each => each.Result.Mismatch?.Message).OfType<string>();
        return string.Join('\n', run.Findings.Problems.Concat(records));
    }

    private string Read(string name) => File.ReadAllText(Path.Combine(_folder, name));

    private Task<CliResult> RunAsync(params string[] arguments) =>
        cli.RunAsync(["migrate", .. arguments, "--from-profile", ProfileOf(0), "--profile", ProfileOf(1)]);

    private string ProfileOf(int index)
    {
        var (path, security) = (Path.Combine(_folder, $"{index}.properties"), _clusters[index].Security!);
        File.WriteAllText(path, $"""
            bootstrap.servers={_clusters[index].BootstrapServers}
            socket.connection.setup.timeout.ms=50000
            security.protocol=SASL_SSL
            sasl.username={security.Admin.Username}
            sasl.password={security.Admin.Password}
            ssl.ca.location={security.Authority.CertificateFile.Replace('\\', '/')}
            """);
        return path;
    }
}
