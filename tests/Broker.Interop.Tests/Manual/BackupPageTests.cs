using Xunit;

namespace Broker.Interop.Tests.Manual;

/// <summary>Backups, restores and recovery. Each test compares the records with those that it wrote.</summary>
public sealed class BackupPageTests : Procedure
{
    /// <summary>Waits for a point that began after this script. The point in progress may have begun before.</summary>
    internal const string NextPoint = """
        await 'POINT=$(json .point.number backup list --config broker.json) && ((POINT > 0))'
        await '(($(json .point.number backup list --config broker.json) >= POINT + 2))'
        """;

    internal static readonly string[] Store = ["remote.storage.url=file://$PWD/store", "backup.interval.ms=2000"];

    private const string Page = "docs/operate/backup.md";

    [Fact]
    [Runs(Page, "Backup and restore", "Restore a topic")]
    public async Task A_deleted_topic_and_a_lost_cluster_are_restored()
    {
        await ServeAsync("broker-1", Store);
        Configure("broker-2", Store);
        await RunAsync("cp broker-2.json broker.json; broker topic create orders --partitions 2");
        string earlier = await SeedAsync("orders");
        await RunAsync($"{NextPoint}\nEARLIER=ms:$(date +%s%3N)");
        string all = await SeedAsync("orders", "second");
        await RunAsync("broker consume orders --group billing --from earliest --count 5 >/dev/null");
        const string Lag = "json '[.partitions[] | .lag] | add' group describe billing";
        string lag = await RunAsync(Lag);
        await RunAsync($"{NextPoint}\nbroker topic delete orders");

        Expect(await ExampleAsync("Backup and restore", "2h", "$EARLIER"), "orders", "--yes");
        await ExpectAsync("topics | grep -c orders || true", "0");

        await ExampleAsync("Restore a topic", "2h", "$EARLIER");
        await ExpectAsync("dump orders", all);
        await ExpectAsync("dump orders-old", earlier);
        await ExpectAsync(Lag, lag);

        // Without --force, the restore would wait for three minutes of silence.
        await RunAsync($"""
            {NextPoint}
            stop broker-1 KILL; rm -r broker-1
            broker restore --config broker.json --yes --force
            serve broker-2; ready broker-2; BROKER_BOOTSTRAP=broker-2:9092
            """);
        await ExpectAsync("dump orders", all);
    }

    [Fact]
    [Runs(Page, "Restore a copy")]
    public async Task An_archive_of_the_data_directory_is_restored()
    {
        await ServeAsync("broker-1", "data.dir=/var/lib/broker/data");
        await RunAsync("broker topic create orders --partitions 2");
        string records = await SeedAsync("orders");
        await RunAsync("stop broker-1; tar -cSf broker-1.tar -C /var/lib/broker/data .; rm -r /var/lib/broker/data");

        await ExampleAsync("Restore a copy");

        await ExpectAsync("serve broker-1; ready broker-1; dump orders", records);
    }

    [Fact]
    [Runs("docs/operate/runbooks.md", "Recover from the loss of a majority", "Recover from the loss of a majority#2")]
    public async Task One_survivor_recovers_the_cluster()
    {
        await ServeAsync("broker-1 broker-2 broker-3");
        await RunAsync("broker topic create orders --partitions 1 --replication-factor 3");
        string records = await SeedAsync("orders");
        await RunAsync("""
            await '[ "$(json "[.replicas[].logEnd]" cluster raft orders-0)" = "[4,4,4]" ]'
            stop broker-2 KILL; stop broker-3 KILL; rm -r broker-2 broker-3
            """);

        Expect(await ExampleAsync("Recover from the loss of a majority"), "orders", "--plan-hash");
        await RunAsync("test ! -e broker-1/recovery");
        await ExampleAsync("Recover from the loss of a majority#2");

        await ExpectAsync("BROKER_BOOTSTRAP=broker-1:9092 dump orders", records);
        await RunAsync("""
            serve broker-2 broker-3
            await '[ "$(json ".partitions[0].inSync | length" topic describe orders)" = 3 ]'
            await '[ "$(json ".voters | length" cluster voters list)" = 3 ]'
            """);
        await ExpectAsync("stop broker-1; BROKER_BOOTSTRAP=broker-2:9092 dump orders", records);
    }

    [Fact]
    [Runs("docs/operate/tiered-storage.md", "Tiered storage", "Topics and retention", "Ownership")]
    public async Task A_cluster_claims_a_prefix_and_tiers_a_topic()
    {
        await ServeAsync("broker-1", Store[0], "backup.enable=false", "remote.log.upload.interval.ms=200");
        await RunAsync("cp broker-1.json broker.json");
        await ExampleAsync("Tiered storage");
        // The first cluster leaves an old claim, and a new one starts in its place.
        await RunAsync("""
            await "grep -r -e $(json .clusterId cluster status) store/owner"
            stop broker-1; rm -r broker-1; find store -exec touch -d '1 hour ago' {} +
            serve broker-1; ready broker-1; CLUSTER=$(json .clusterId cluster status)
            """);
        await ExampleAsync("Topics and retention");
        string records = await SeedAsync("clicks");
        await RunAsync("await '{ broker cluster health || true; } | grep remote_storage_not_owned'");

        await ExampleAsync("Ownership", "CLUSTER_ID", "$CLUSTER");

        await RunAsync("await '(($(json \"[.partitions[].lastTiered] | max\" topic describe clicks) >= 0))'");
        await RunAsync("await 'grep -r first-a store'");
        await ExpectAsync("dump clicks", records);
    }

    [Fact]
    [Runs("docs/operate/runbooks.md", "A full disk")]
    [Runs("docs/operate/deletion.md", "Where did my records go?")]
    public async Task Old_records_are_deleted_and_the_log_has_the_reason()
    {
        await ServeAsync("broker-1");
        await RunAsync("""
            broker topic create orders --partitions 1
            echo "{\"value\": \"old\", \"timestamp\": $(date -d '3 hours ago' +%s000)}" |
                broker produce orders --input json
            echo new | k -P -t orders
            """);

        await ExampleAsync("A full disk", "broker topic alter", "values orders >kept; broker topic alter");

        await ExpectAsync("cat kept; topics | grep -c orders || true", "new\n0");
        Expect(
            await ExampleAsync("Where did my records go?", "journalctl -u broker", "cat $LOGS/broker-1.log"),
            "orders-0: deleted 1 record");
    }
}
