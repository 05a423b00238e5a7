using Xunit;

namespace Broker.Interop.Tests.Manual;

/// <summary>The routine tasks on a cluster of several processes.</summary>
public sealed class ClusterPageTests : Procedure
{
    private const string Operating = "docs/operate/operating.md";
    private const string Replicas = "json '.partitions[0].replicas | sort' topic describe orders";

    [Fact]
    [Runs(Operating, "Checking health", "Adding and removing brokers", "Adding and removing brokers#2")]
    [Runs(Operating, "Dynamic broker configs")]
    [Runs("docs/operate/runbooks.md", "Unreplicated topics")]
    public async Task Replicas_move_and_a_broker_leaves_without_a_loss()
    {
        await ServeAsync("broker-1 broker-2 broker-3 broker-4", "default.replication.factor=1");
        await RunAsync("broker topic create orders --partitions 1");
        string records = await SeedAsync("orders");

        await ExampleAsync("Unreplicated topics");
        await ExpectAsync($"{Replicas} | jq length", "3");
        await ExpectAsync(
            "broker topic create later >/dev/null; json '.partitions[0].replicas | length' topic describe later", "3");

        await RunAsync("await 'broker cluster health'");
        Expect(await ExampleAsync("Checking health"), "broker-4:9092", "healthy", "(?i)leader");

        await ExampleAsync("Dynamic broker configs");
        Expect(await RunAsync("broker cluster config"), @"auto\.replica\.rebuild\.enable\W+false");
        Expect(await RunAsync("broker cluster log-level 3"), @"Broker\.Groups +DEBUG");

        await RunAsync("broker cluster reassign orders-0 --replicas 1,2,3; broker cluster reassignments --watch");
        await ExampleAsync("Adding and removing brokers");
        await ExpectAsync(Replicas, "[2,3,4]");

        // The block's comments name these two steps.
        const string Unregister = "broker cluster unregister";
        await ExampleAsync(
            "Adding and removing brokers#2",
            Unregister, $"broker cluster voters replace 1 4; stop broker-1\n{Unregister}");
        await ExpectAsync("json '[.brokers[].id] | sort' cluster status", "[2,3,4]");
        await ExpectAsync("dump orders", records);
    }

    [Fact]
    [Runs("docs/operate/balancing.md", "Balancing and repair", "Leader racks", "Maintenance mode")]
    [Runs("docs/operate/sizing.md", "Test the load")]
    public async Task Leaders_follow_racks_and_maintenance()
    {
        Configure("broker-1 broker-2 broker-3", "balancer.delay.ms=1000");
        await RunAsync("""
            for rack in 1:a 2:b 3:c; do
                background $rack broker serve --config broker-${rack%:*}.json --set broker.rack=eu-1${rack#*:}
            done
            ready broker-1 broker-2 broker-3; BROKER_BOOTSTRAP=broker-1:9092
            for topic in orders reports; do broker topic create $topic --partitions 3 --replication-factor 3; done
            """);
        const string Leaders = "k -LJ -t $topic | jq -c '[.topics[0].partitions[].leader] | unique'";

        await ExampleAsync("Maintenance mode", "broker cluster maintenance 2 --off",
            $"topic=orders; {Leaders} >leaders; broker cluster maintenance 2 --off");
        await ExpectAsync("jq 'index(2)' leaders", "null");
        await ExpectAsync("json '[.brokers[] | select(.maintenance)]' cluster balancer status", "[]");

        await ExampleAsync("Leader racks");
        await RunAsync($$"""
            leaders() { topic=$1; {{Leaders}}; }
            await '[ "$(leaders orders) $(leaders reports)" = "[1] [3]" ]'
            """);

        Expect(await ExampleAsync("Balancing and repair"), "eu-1a");
        await ExpectAsync("json .state cluster balancer status", "paused");

        Expect(await ExampleAsync("Test the load", "5m", "3s"), @"\b30,?000\b");
        await ExpectAsync("topics | grep -c load-test || true", "0");
    }
}
