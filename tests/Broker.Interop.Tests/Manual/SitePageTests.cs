using Xunit;

namespace Broker.Interop.Tests.Manual;

public sealed class SitePageTests : Procedure
{
    private const string Page = "docs/operate/second-site.md";

    [Fact]
    [Runs(Page, "Prepare", "Switch", "Run a drill", "Run a drill#2")]
    public async Task A_switch_and_a_drill_keep_records_and_offsets()
    {
        string records = await StartSitesAsync("east-1");
        await RunAsync("broker consume orders --group billing --from earliest --until-end >/dev/null");
        await RunAsync("await 'broker site status --config broker.json'");
        Expect(await ExampleAsync("Prepare"), "east", "west");

        await ExampleAsync("Switch");

        await ExpectAsync("BROKER_BOOTSTRAP=west-1:9092; ready west-1; dump orders", records);
        records = await SeedAsync("orders", "second");
        await RunAsync("refused kcat -b east-1:9092 -L -m 2");

        await RunAsync($$"""
            {{BackupPageTests.NextPoint}}
            jq 'del(."site.name", ."site.standby") | ."data.dir" += "-drill" | ."remote.storage.url" += "-drill"
                | map_values(if type == "string" then sub(":(?<port>[0-9]{4})$"; ":1\(.port)") else . end)' \
                west-1.json >drill.json
            """);
        await StartExampleAsync("drill", "Run a drill", "s3://backups/production", "file://$PWD/store");
        Expect(await ExampleAsync("Run a drill#2"), "^healthy", "^one$", "billing");
        await ExpectAsync("BROKER_BOOTSTRAP=west-1:19092 dump orders", records);
        await ExpectAsync("json '[.partitions[].committed] | add' group describe billing -b west-1:19092", "4");
    }

    [Fact]
    [Runs(Page, "Fail over", "Rescue the lost records")]
    public async Task Records_that_a_failover_lost_are_rescued_unchanged()
    {
        string saved = await StartSitesAsync("east-1 east-2 east-3");
        // The store is put back to its state before the second records, as if their upload had not arrived.
        await RunAsync($"""
            ready west-1
            {BackupPageTests.NextPoint}
            for host in west-1 east-1 east-2 east-3; do signal $host STOP; done
            cp -a store earlier
            for host in east-1 east-2 east-3; do signal $host CONT; done
            """);
        string all = await SeedAsync("orders", "second");
        await RunAsync("""
            for host in east-1 east-2 east-3; do signal $host KILL; done
            mount -t tmpfs tmpfs /mnt
            for host in east-1 east-2 east-3; do await "! signal $host 0"; cp -a $host /mnt/; done
            rm -r store; mv earlier store; signal west-1 CONT
            """);

        await ExampleAsync("Fail over");
        await ExpectAsync("BROKER_BOOTSTRAP=west-1:9092; ready west-1; dump orders", saved);

        await ExampleAsync("Rescue the lost records");
        await ExpectAsync("dump orders", all);
    }

    private async Task<string> StartSitesAsync(string east)
    {
        await ServeAsync(east, [.. BackupPageTests.Store, "site.name=east"]);
        Configure("west-1", [.. BackupPageTests.Store, "site.name=west", "site.standby=true"]);
        await RunAsync("cp west-1.json broker.json; serve west-1; broker topic create orders --partitions 2");
        return await SeedAsync("orders");
    }
}
