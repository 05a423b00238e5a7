using Xunit;

namespace Broker.Interop.Tests.Manual;

/// <summary>The chaos commands, with shorter runs than the pages show.</summary>
public sealed class ChaosPageTests : Procedure
{
    private const string Page = "docs/operate/chaos.md";
    private const string Passed = "No anomaly";

    /// <summary>A run is inconclusive if its end cuts short the only injection of one of the four faults.</summary>
    private const string EachFault = "--time 45s";

    [Fact]
    [Runs("README.md", "Chaos-test failover")]
    public async Task The_three_commands_of_the_readme_pass()
    {
        RequirePython("confluent_kafka");
        Save("service", "#!/bin/sh\nexec python3 \"$CHECKOUT/docs/samples/Invoicing/invoicing.py\"\n");
        await RunAsync("""
            chmod +x service
            background dev broker dev --bind 127.0.0.2; ready 127.0.0.2:9292
            mkdir -p ~/.config/broker; echo bootstrap.servers=127.0.0.2:9092 >~/.config/broker/prod.properties
            """);

        Expect(
            await ExampleAsync(
                "Chaos-test failover", "chaos run", $"chaos run {EachFault}", "chaos verify", "chaos verify --time 5s",
                "chaos exec", "chaos exec --time 15s --faults kill --id json:id"),
            Passed, Passed, Passed);
    }

    [Fact]
    [Runs(Page, "Test local brokers")]
    public async Task Local_brokers_pass_with_a_configuration_file_and_overlapping_faults()
    {
        await RunAsync("mkdir -p /etc/broker; cp cluster-configs/three-hosts.json /etc/broker/broker.json");

        Expect(await ExampleAsync("Test local brokers", "=3000", $"=3000 {EachFault}", "10m", "20s"), Passed, Passed);
    }

    [Fact]
    [Runs(Page, "Sites")]
    public async Task Sites_switch_and_fail_over() =>
        Expect(await ExampleAsync("Sites", " --time 3m", ""), "site-switch", "site-loss", Passed);
}
