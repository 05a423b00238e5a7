using Xunit;

namespace Broker.Interop.Tests.Manual;

/// <summary>The first steps, and the ways to start a broker.</summary>
public sealed class StartPageTests : Procedure
{
    private const string Quickstart = "docs/start/quickstart.md";

    [Fact]
    [Runs("README.md", "Broker#3")]
    [Runs(Quickstart, "1. Start a cluster", "2. Produce and consume", "2. Produce and consume#2")]
    [Runs("docs/start/python.md", "A first program in Python")]
    [Runs("docs/start/java.md", "A first program in Java")]
    public async Task The_first_records_arrive()
    {
        const string Read = "k -C -t greetings -eq -K= | sort; broker topic delete greetings >/dev/null";
        await StartExampleAsync("dev", "1. Start a cluster");
        await RunAsync("ready 127.0.0.1:9292");

        Expect(await ExampleAsync("Broker#3"), "^hello$");
        await ExpectAsync(Read, "=hello");

        foreach (string heading in (string[])["2. Produce and consume", "2. Produce and consume#2"])
            Expect(await ExampleAsync(heading), "(?s)Hello.*Bonjour|Bonjour.*Hello");
        await ExpectAsync(Read, "en=Hello\nfr=Bonjour");

        await ExampleAsync("A first program in Python");
        await PythonAsync("confluent_kafka", CodeBlock.Under("docs/start/python.md", "Produce", "python")[0]);
        await ExpectAsync(Read, "en=Hello\nfr=Bonjour");

        await ExampleAsync("A first program in Java");
        await ExpectAsync("k -LJ -t greetings | jq '.topics[0].partitions | length'", "3");
    }

    [Fact]
    [Runs(Quickstart, "3. Use the .NET SDK")]
    public async Task A_new_project_refers_to_the_SDK()
    {
        await RunAsync("ln -s \"$CHECKOUT\"/{src,Directory.*,global.json} .");

        await ExampleAsync("3. Use the .NET SDK");

        Expect(await RunAsync("cat ../hello/hello.csproj"), @"<ProjectReference Include="".*Broker\.Client\.csproj""");
    }

    [Fact]
    [Runs(Quickstart, "4. Kill a broker", "4. Kill a broker#2")]
    [Runs("docs/operate/monitoring.md", "Collect metrics")]
    public async Task Records_survive_a_killed_leader_and_Prometheus_sees_it()
    {
        await RunAsync($"ln -s '{Monitoring.Prometheus.Program("prometheus")}' ../bin/");

        Expect(
            await ExampleAsync(
                "4. Kill a broker", "kill 1", "kill $((LEADER = $(json .leader cluster raft orders-0)))"),
            "^before\nafter$");

        await StartExampleAsync("prometheus", "Collect metrics");
        await RunAsync("""
            await 'curl -fsS 127.0.0.1:9090/api/v1/query?query=up |
                jq -e "[.data.result[].value[1]] | sort == [\"0\", \"1\", \"1\"]"'
            """);

        Expect(await ExampleAsync("4. Kill a broker#2", "start 1", "start $LEADER"), "^healthy");
        await RunAsync("refused k -L -m 1; grep -r before .build/cluster");
    }

    [Fact]
    [Runs("docs/operate/configuration.md", "Broker configuration", "Check a configuration")]
    [Runs("docs/reference/limits.md", "Memory", "Client state")]
    [Runs("docs/reference/cli.md", "Debug bundles")]
    public async Task A_broker_is_configured_checked_and_inspected()
    {
        await StartExampleAsync("first", "Broker configuration");
        await RunAsync("await 'k -L -m 1'; await 'broker topic create orders'");
        string records = await SeedAsync("orders");
        await RunAsync("stop first");

        Configure("localhost", "data.dir=$PWD/data", "num.partitons=3");
        await RunAsync("cp localhost.json broker.json");
        Expect(await ExampleAsync("Check a configuration", 2), "num.partitons");
        Configure("localhost", "data.dir=$PWD/data");
        await RunAsync("cp localhost.json broker.json");
        await ExampleAsync("Check a configuration");

        await StartExampleAsync("second", "Memory");
        await ExpectAsync("ready 127.0.0.1; dump orders", records);
        Expect(await RunAsync("curl -fsS 127.0.0.1:8080/metrics | grep memory_limit"), "\"heap\".* 402653184");

        await ExampleAsync("Client state");
        Expect(
            await RunAsync("broker cluster config 1 | grep -E 'budget.producers|producer.id.expiration.ms'"),
            " 100000000", " 3600000");

        await ExampleAsync("Debug bundles");
        await ExpectAsync("ls *.zip | wc -l", "2");
        Expect(await RunAsync("python3 -m zipfile -e incident.zip bundle; grep -rl orders bundle"), "^bundle/");
        await RunAsync("refused grep -r first-a bundle");
    }
}
