using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Confluent.Kafka;
using Xunit;

namespace Broker.Interop.Tests.Monitoring;

/// <summary>The metrics, alert rules, dashboard and logs of real broker processes.</summary>
public sealed class MonitoringTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _certificates = Directory.CreateTempSubdirectory("monitoring-");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _certificates.Delete(recursive: true);

    [Fact]
    public async Task Every_query_has_data_and_alerts_fire_when_brokers_are_killed()
    {
        await ChildProcess.RunAsync(
            Prometheus.Program("promtool"), ["check", "config", Prometheus.Shipped("prometheus.yml")]);
        CreateCertificate();
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(configure: config =>
        {
            config["security.inter.broker.protocol"] = "SSL";
            config["ssl.keystore.location"] = $"{_certificates}/broker-1.pem";
            config["ssl.truststore.location"] = $"{_certificates}/ca.crt";
            config["schema.registry.bind"] = "127.0.0.1:0";
            config["amqp.bind"] = "127.0.0.1:0";
            config["remote.storage.url"] = new Uri($"{_certificates}/remote-storage").AbsoluteUri;
            config["offsets.topic.num.partitions"] = 1;
            config["transaction.state.log.num.partitions"] = 1;
            config["group.initial.rebalance.delay.ms"] = 0;
            config["site.name"] = "east";
        });
        await using ProcessCluster standby = await ProcessCluster.StartAsync(1, configure: config =>
        {
            config["schema.registry.bind"] = "127.0.0.1:0";
            config["amqp.bind"] = "127.0.0.1:0";
            config["remote.storage.url"] = new Uri($"{_certificates}/remote-storage").AbsoluteUri;
            config["site.name"] = "west";
            config["site.standby"] = true;
        });
        using var prometheus = new Prometheus(cluster.Brokers.Concat(standby.Brokers).Select(broker => broker.Http));
        using IAdminClient admin = new AdminClientBuilder(ConfigOf(cluster)).Build();
        await admin.CreateTopicsAsync([
            new() { Name = "orders", NumPartitions = 3, Configs = new() { ["min.insync.replicas"] = "3" } },
            new()
            {
                Name = "single", NumPartitions = 3, ReplicationFactor = 1,
                Configs = new() { ["min.insync.replicas"] = "1" },
            }]);
        await RunClientsAsync(cluster);
        await cluster.RunAsync("team", "set", "orders", "--max-partitions", "100", "--max-bytes", "1GiB");

        await CheckValuesAsync(prometheus, admin);
        await CheckQueueAsync(prometheus, cluster);
        await prometheus.UntilAsync("broker_team_stored_bytes / broker_team_stored_limit_bytes > 0");
        await CheckQueriesAsync(prometheus);
        await CheckDocumentationAsync(prometheus);
        await CheckLogsAsync(cluster);
        await prometheus.UntilAsync("absent(ALERTS{severity='critical'} or ALERTS{alertname=~'Under.*'})");
        await prometheus.UntilFiringAsync("CertificateExpiresSoon");
        string healthyLogs = string.Join('\n', cluster.Brokers.Select(broker => broker.Printed));

        await cluster.RunAsync("queue", "consume", "orders", "-g", "lossy", "--from=earliest", "-n1", "--ack=reject");
        await prometheus.UntilFiringAsync("QueueRecordsDiscarded");

        await cluster.Broker(3).KillAsync();
        await prometheus.UntilFiringAsync("BrokerDown");
        await prometheus.UntilFiringAsync("UnderReplicatedPartitions");
        await prometheus.UntilFiringAsync("UnderMinIsrPartitions");
        await prometheus.UntilAsync("sum(broker_partitions_under_replicated) == 6");
        await prometheus.UntilAsync("sum(broker_partitions_under_min_isr) == 3");
        await cluster.Broker(2).KillAsync();
        await prometheus.UntilFiringAsync("LeaderlessPartitions");
        await prometheus.UntilFiringAsync("NoMetadataLeader");

        // A loaded machine may cause warnings about slow peers, but never about clients or with a stack trace.
        MatchCollection noise = Regex.Matches(healthyLogs, @"(?m)^.*(fail:|warn: (Broker\.Network|DotNext)|   at ).*");
        Assert.True(noise.Count == 0, string.Join('\n', noise));
    }

    [Fact]
    public async Task Alerts_fire_for_a_stuck_group_and_waiting_dead_letters_until_they_are_handled()
    {
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(configure: config =>
        {
            config["offsets.topic.num.partitions"] = 1;
            config["transaction.state.log.num.partitions"] = 1;
            config["group.initial.rebalance.delay.ms"] = 0;
        });
        using var prometheus = new Prometheus(cluster.Brokers.Select(broker => broker.Http));
        await cluster.RunAsync("topic", "create", "orders", "--partitions", "1");
        await cluster.RunAsync("queue", "create", "jobs", "--partitions", "1");
        using var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig(ConfigOf(cluster)) { EnableIdempotence = true }).Build();
        await Task.WhenAll(Enumerable.Range(0, 6).Select(
            index => producer.ProduceAsync(index < 3 ? "orders" : "jobs", new() { Value = "v" }, Token)));
        await cluster.RunAsync("queue", "consume", "jobs", "--count", "3", "--ack", "reject");
        using var stuck = new ConsumerBuilder<Null, string>(new ConsumerConfig(ConfigOf(cluster))
        {
            GroupId = "billing",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
        }).Build();
        stuck.Subscribe("orders");
        Assert.NotNull(stuck.Consume(Limit));

        await prometheus.UntilAsync("broker_group_lag{group='billing'} == 3 and broker_group_oldest_age_seconds > 0");
        await prometheus.UntilAsync("ALERTS{alertname='ConsumerGroupStalled', alertstate='firing', group='billing'}");
        await prometheus.UntilAsync("broker_queue_dead_letters_waiting{group='jobs', topic='jobs.dlq'} == 3");
        await prometheus.UntilFiringAsync("DeadLettersWaiting");

        stuck.Commit([new TopicPartitionOffset("orders", 0, 3)]);
        await cluster.RunAsync("queue", "redrive", "jobs");
        await prometheus.UntilAsync("broker_queue_dead_letters_waiting == 0");
        await prometheus.UntilAsync("absent(ALERTS{alertname=~'ConsumerGroupStalled|DeadLettersWaiting'})");
    }

    [Fact]
    public async Task A_broker_pushes_otlp_and_logs_json_without_warning_about_disconnects()
    {
        string url = $"http://127.0.0.1:{FreePorts.Take(1)[0]}/";
        using var collector = new HttpListener { Prefixes = { url } };
        collector.Start();
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(1, configure: config =>
        {
            (config["default.replication.factor"], config["min.insync.replicas"]) = (1, 1);
            (config["metrics.otlp.endpoint"], config["metrics.otlp.interval.ms"]) = (url, 200);
            config["logging.format"] = "json";
        });
        using (var client = new TcpClient())
        {
            await client.ConnectAsync(IPEndPoint.Parse(cluster.Bootstrap), Token);
            await client.GetStream().WriteAsync(new byte[] { 0, 0, 0, 40, 0 }, Token);
        }

        await cluster.RunAsync("topic", "create", "orders");
        await Deadline.UntilAsync("an export that names the topic", Limit, async () =>
        {
            HttpListenerContext export = await collector.GetContextAsync().WaitAsync(Limit, Token);
            using HttpListenerResponse response = export.Response;
            using var body = new StreamReader(export.Request.InputStream);
            Assert.Equal("/v1/metrics", export.Request.RawUrl);
            return Regex.IsMatch(await body.ReadToEndAsync(Token), @"(?s)broker\.topic\.size.*orders");
        });
        collector.Stop();
        await UntilLoggedAsync(cluster, "Cannot export metrics");

        JsonNode[] lines = [.. cluster.Broker(1).Printed.Trim().Split('\n').Select(line => JsonNode.Parse(line)!)];
        Assert.Contains(lines, line => $"{line["State"]?["Partition"]}" == "orders-0");
        string version = (await ChildProcess.RunAsync(Tree.Executable, ["--version"])).Trim();
        Assert.Contains(lines, line => $"{line["State"]?["Version"]}" == version);
        Assert.DoesNotContain(
            lines, line => $"{line["LogLevel"]}" != "Information" && $"{line["Category"]}" != "Broker.Metrics");
    }

    // Valid for two days, so that its alert fires.
    private void CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=broker", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 certificate =
            request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(2));
        string pem = certificate.ExportCertificatePem();
        File.WriteAllText($"{_certificates}/ca.crt", pem);
        File.WriteAllLines($"{_certificates}/broker-1.pem", [key.ExportPkcs8PrivateKeyPem(), pem]);
    }

    private static ClientConfig ConfigOf(ProcessCluster cluster) => new() { BootstrapServers = cluster.Bootstrap };

    // Leaves 10 records in each partition, a group at offset 4, and two abandoned transactions.
    private static async Task RunClientsAsync(ProcessCluster cluster)
    {
        TopicPartition[] partitions =
            [.. Enumerable.Range(0, 6).Select(index => new TopicPartition(index < 3 ? "orders" : "single", index % 3))];
        using var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig(ConfigOf(cluster)) { EnableIdempotence = true }).Build();
        await Task.WhenAll(partitions.SelectMany(partition => Enumerable.Repeat(partition, 10))
            .Select(partition => producer.ProduceAsync(partition, new() { Value = "v" }, Token)));
        foreach (GroupProtocol protocol in Enum.GetValues<GroupProtocol>())
        {
            using var consumer = new ConsumerBuilder<Null, string>(new ConsumerConfig(ConfigOf(cluster))
            {
                GroupId = $"{protocol}",
                GroupProtocol = protocol,
                AutoOffsetReset = AutoOffsetReset.Earliest,
                EnableAutoCommit = false,
            }).Build();
            consumer.Subscribe(["orders", "single"]);
            Assert.NotNull(consumer.Consume(Limit));
            consumer.Commit(partitions.Select(partition => new TopicPartitionOffset(partition, 4)));

            using var abandoned = new ProducerBuilder<Null, string>(new ProducerConfig(ConfigOf(cluster))
            {
                TransactionalId = $"{protocol}",
                TransactionTimeoutMs = protocol == GroupProtocol.Classic ? 5000 : 600_000,
            }).Build();
            abandoned.InitTransactions(Limit);
            abandoned.BeginTransaction();
            abandoned.SendOffsetsToTransaction([new(partitions[0], 9)], consumer.ConsumerGroupMetadata, Limit);
            consumer.Close();
        }
    }

    private static async Task CheckValuesAsync(Prometheus prometheus, IAdminClient admin)
    {
        await prometheus.UntilAsync("sum(broker_topic_produced_records_total{topic='orders'}) == 30");
        await prometheus.UntilAsync("sum(broker_topic_fetched_bytes_total) > 0");
        await prometheus.UntilAsync("count(broker_group_lag == 18) == 4");
        await prometheus.UntilAsync("sum(broker_group_rebalances_total) >= 4");
        await prometheus.UntilAsync("sum(broker_metadata_leader) == 1");
        await prometheus.UntilAsync("broker_replication_flush_seconds_bucket{le='0.001'}");

        await admin.DeleteRecordsAsync([new TopicPartitionOffset("orders", 0, 9)]);
        await admin.DeleteTopicsAsync(["single"]);
        await prometheus.UntilAsync("broker_group_lag{topic='orders'} == 13");
        await prometheus.UntilAsync("absent({topic='single'})");
        await prometheus.UntilAsync("broker_transaction_oldest_age_seconds > 0 and broker_transactions_open == 1");
    }

    private static async Task CheckQueueAsync(Prometheus prometheus, ProcessCluster cluster)
    {
        await using var client = Client.BrokerClient.Create(Client.ClientOptions.For(cluster.Bootstrap));
        var earliest = new Dictionary<string, string?> { ["share.auto.offset.reset"] = "earliest" };
        await client.Queues.ConfigureAsync("workers", earliest, Token);
        var limit = new Dictionary<string, string?> { ["broker.backlog.max.bytes"] = "1000000" };
        await client.Admin.AlterTopicConfigsAsync("orders", limit, [], Token);
        await using var worker = client.CreateQueueConsumer(new() { GroupId = "workers" });
        worker.Subscribe("orders");
        await (await worker.ReceiveAsync(1, Limit, Token))[0].AcceptAsync(Token);
        await worker.ReceiveAsync(1, Limit, Token);

        await prometheus.UntilAsync("sum(broker_queue_accepted_total{group='workers',topic='orders'}) == 1");
        await prometheus.UntilAsync("broker_queue_backlog >= broker_queue_in_flight > 0");
        await prometheus.UntilAsync("broker_queue_oldest_age_seconds > 0");

        // A group counts the letters in the topic that has the default name.
        await cluster.RunAsync("topic", "create", "workers.dlq", "--partitions", "1");
        await prometheus.UntilAsync("broker_queue_dead_letters_waiting{group='workers'} == 0");
    }

    private static async Task CheckQueriesAsync(Prometheus prometheus)
    {
        JsonNode dashboard = JsonNode.Parse(await File.ReadAllTextAsync(Prometheus.Shipped("dashboard.json"), Token))!;
        foreach (JsonNode? target in dashboard["panels"]!.AsArray().SelectMany(panel => panel!["targets"]!.AsArray()))
        {
            await prometheus.UntilAsync(
                $"{target!["expr"]}".Replace("$job", "broker").Replace("$__rate_interval", "1m"));
        }

        // Without its threshold and its filter for server errors, a rule has data in a healthy cluster.
        foreach (JsonNode? rule in (await prometheus.GetAsync("rules"))["groups"]![0]!["rules"]!.AsArray())
        {
            Assert.Equal("ok", $"{rule!["health"]}");
            await prometheus.UntilAsync(Regex.Replace($"{rule["query"]}", @" [<>=]+ [^<>=]+$|\{error=~.*?\}", ""));
        }
    }

    private static async Task CheckDocumentationAsync(Prometheus prometheus)
    {
        string page = await File.ReadAllTextAsync(Path.Combine(Tree.Root, "docs", "reference", "metrics.md"), Token);
        string[] documented = [.. Regex.Matches(page, @"(?m)^\| `(broker_\w+?)(?:_total)?` \| (\w+) \|.*\| (.*) \|$")
            .Select(row => $"{row.Groups[1]} {row.Groups[2]} {row.Groups[3]}".Replace("\\", ""))];
        string[] served = [.. (await prometheus.GetAsync("metadata")).AsObject()
            .Where(each => each.Key.StartsWith("broker_", StringComparison.Ordinal))
            .Select(each => $"{each.Key.Replace("_total", "")} {each.Value![0]!["type"]} {each.Value[0]!["help"]}")];
        Assert.Empty(served.Except(documented));
        Assert.Empty(documented.Except(served));

        string all = Uri.EscapeDataString("{__name__=~'broker_.+'}");
        ILookup<string, string> labels = (
            from series in (await prometheus.GetAsync($"series?match[]={all}")).AsArray()
            from label in series!.AsObject()
            where !Regex.IsMatch(label.Key, "^(__name__|job|instance|otel_.*)$")
            select (Name: $"{series!["__name__"]}", Label: label.Key)).ToLookup(each => each.Name, each => each.Label);
        Assert.All(Regex.Matches(page, @"(?m)^\| `(broker_\w+)` \| (\w+) \|(.*?)\|"), row =>
        {
            string name = $"{row.Groups[1]}{(row.Groups[2].Value == "histogram" ? "_count" : "")}";
            IEnumerable<string> listed = Regex.Matches(row.Groups[3].Value, @"\w+").Select(label => label.Value);
            Assert.Equal(listed.Append("broker").Order(), labels[name].Distinct().Order());
        });
    }

    private static async Task CheckLogsAsync(ProcessCluster cluster)
    {
        await UntilLoggedAsync(cluster, "orders-0: elected leader");
        await UntilLoggedAsync(cluster, "single-0: deleted");
        await UntilLoggedAsync(cluster, "Aborting the transaction of Classic");
        foreach (string group in Enum.GetNames<GroupProtocol>())
        {
            await UntilLoggedAsync(cluster, $"Group {group} is rebalancing .* joined");
            await UntilLoggedAsync(cluster, $"Group {group} is rebalancing .* left");
        }
    }

    private static Task UntilLoggedAsync(ProcessCluster cluster, string pattern) => Deadline.UntilAsync(
        $"a log line like '{pattern}'",
        Limit,
        () => Task.FromResult(cluster.Brokers.Any(broker => Regex.IsMatch(broker.Printed, pattern))));
}
