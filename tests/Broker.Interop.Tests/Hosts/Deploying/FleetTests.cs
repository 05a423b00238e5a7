using System.Text.Json.Nodes;
using Broker.Interop.Tests.Manual;
using Xunit;

namespace Broker.Interop.Tests.Hosts.Deploying;

/// <summary>The commands of <c>broker deploy</c> succeed only when nothing is left to do.</summary>
[Trait("Tier", "Full")]
public sealed class FleetTests
{
    private const string Status = "broker deploy status prod";
    private const string Restart = "broker deploy restart --profile prod -- ssh {host} systemctl restart broker";

    [Fact]
    public async Task An_installation_fails_until_the_other_hosts_can_connect()
    {
        Requires.Programs("nft");
        await using Site site = await RotationTests.DeployAsync();

        // Broker 3 stays ready, because broker 2 relays around the broken link.
        await site.RunAsync(
            """
            ssh broker-3 'nft add table inet t; nft add chain inet t c { type filter hook input priority 0\; }'
            ssh broker-3 nft add rule inet t c ip saddr broker-1 tcp dport 9192 drop
            for n in 1 3; do while curl -skf https://broker-$n:8080/health/links; do sleep 0.2; done; done
            until curl -skf https://broker-3:8080/health/ready; do sleep 0.2; done
            """);
        const string Once = "ssh broker-3 broker deploy install ~/prod/broker-3 --timeout 2s";
        const string Obstacle = "broker 1 cannot connect to this host:";
        await site.ExpectAsync(1, Once, $"{Obstacle} open port 9192 in this host's firewall");
        await site.ExpectAsync(1, Status, "broker 3 on broker-3: it has no connection from broker 1.", "down to 3");

        await site.RunAsync(
            """
            grep -v broker-3 $SITE/hosts >without
            { cat without; echo 127.0.1.1 broker-3; } >loopback
            ssh broker-3 mount --bind ~/loopback /etc/hosts
            """);
        await site.ExpectAsync(1, Once, $"{Obstacle} the name broker-3 resolves to the loopback address 127.0.1.1");

        await site.RunAsync(
            """
            ssh broker-1 mount --bind ~/without /etc/hosts
            until [[ $(curl -sk https://broker-1:8080/health/links) == *UnknownName* ]]; do sleep 0.2; done
            """);
        await site.ExpectAsync(1, Once, $"{Obstacle} the name broker-3 does not resolve there");

        // Loopback for a host's own name is Debian's default, and no obstacle if the other hosts know better.
        await site.RunAsync("ssh broker-1 umount /etc/hosts; ssh broker-3 nft flush ruleset");
        await site.ExpectAsync(0, Install(3), "Broker 3 is ready.");
    }

    [Fact]
    [Runs(DeploymentTests.Guide, "Check the hosts")]
    public async Task Status_lists_what_is_left_and_no_broker_stops_that_could_not_start()
    {
        await using Site site = await RotationTests.DeployAsync();
        await site.RunAsync(CodeBlock.Under(DeploymentTests.Guide, "Check the hosts")[0]);

        await site.RunAsync($"broker deploy prepare prod --renew; {Install(1)}; {Install(3)}");
        JsonNode renewed = JsonNode.Parse(await site.ExpectAsync(1, $"{Status} --format json"))!;
        Assert.Equal(["current", "outdated", "current"], renewed["hosts"]!.AsArray().Select(e => $"{e!["bundle"]}"));
        Assert.Single(renewed["tasks"]!.AsArray());

        await site.RunAsync($"broker deploy prepare prod --amqp; {Install(1)}; {Install(2)}; {Install(3)}");
        await site.ExpectAsync(1, Status, "broker 2 on broker-2: it needs a restart for amqp.bind", "pending");

        string first = await site.ProcessOfAsync("broker-1");
        await site.RunAsync("ssh broker-3 'cat ~/prod/broker-1/broker.pem >/etc/broker/broker.pem'");
        const string Obstacle = "broker 3 could not start again: TLS on";
        await site.ExpectAsync(1, "broker cluster can-stop 3 --profile prod", Obstacle, "only for [broker-1]");
        await site.ExpectAsync(1, Restart, Obstacle);
        await site.ExpectAsync(1, Status, Obstacle, "would fail");
        Assert.Equal(first, await site.ProcessOfAsync("broker-1"));

        await site.RunAsync($"ssh broker-3 'cat ~/prod/broker-3/broker.pem >/etc/broker/broker.pem'; {Restart}");
        await site.ExpectAsync(0, Status, "Nothing is left to do.");

        await site.RunAsync("ssh broker-2 systemctl stop broker");
        await site.ExpectAsync(1, Status, "broker 2 on broker-2: it could not be observed");
    }

    private static string Install(int n) => $"ssh broker-{n} broker deploy install ~/prod/broker-{n}";
}
