using Xunit;

namespace Broker.Interop.Tests.Hosts.Deploying;

[Trait("Tier", "Full")]
public sealed class RollingRestartTests
{
    private const string Restart = "broker deploy restart --profile prod";
    private const string Command = "-- ssh {host} systemctl restart broker";

    [Fact]
    public async Task It_stops_at_the_first_problem_and_resumes_there()
    {
        string[] hosts = ["broker-1", "broker-2", "broker-3"];
        await using Site site = await Site.CreateAsync(hosts);
        await site.RunAsync(
            $$"""
            broker deploy prepare prod {{string.Join(' ', hosts)}}
            for n in 1 2; do ssh broker-$n ~/dist/broker deploy install ~/prod/broker-$n --no-wait; done
            ssh broker-3 ~/dist/broker deploy install ~/prod/broker-3
            broker cluster health --watch --profile prod
            broker topic create single --profile prod --partitions 3 --replication-factor 1
            """);
        string[] processes = await Task.WhenAll(hosts.Select(site.ProcessOfAsync));

        await site.ExpectAsync(1, $"{Restart} --dry-run {Command}", "would run ssh broker-3 systemctl", "single/");
        await site.ExpectAsync(1, $"{Restart} --timeout 2s {Command}", "single/", "an outage", "--brokers 1,2,3");
        await site.RunAsync("broker topic delete single --profile prod; broker topic create t --profile prod");
        await site.RunAsync("broker cluster health --watch --profile prod");
        await site.ExpectAsync(1, $"{Restart} --timeout 20s -- true {{id}}", "broker 1 has not restarted");
        await site.ExpectAsync(2, $"{Restart} -- 'ssh {{host}} reboot'", "separate words");
        Assert.Empty(await RestartedAsync());

        // The second host's command fails after it has stopped the broker.
        const string Failing = "-- ssh {host} 'systemctl stop broker; [ {id} != 2 ] && systemctl start broker'";
        await site.ExpectAsync(1, $"{Restart} {Failing}", "broker 2 exited with 1", "--brokers 2,3");
        Assert.Equal(["broker-1", "broker-2"], await RestartedAsync());
        await site.RunAsync("until [[ $(broker cluster health --profile prod) == *'broker 2 is down'* ]]; do :; done");
        await site.ExpectAsync(1, $"{Restart} --brokers 2,3 {Command}", "broker 2 is down");
        await site.ExpectAsync(1, $"{Restart} --brokers 3 --timeout 2s {Command}", "without an outage");
        Assert.Empty(await RestartedAsync());

        // This command returns before the broker stops.
        await site.RunAsync("ssh broker-2 systemctl start broker; broker cluster health --watch --profile prod");
        await RestartedAsync();
        const string Detached = "-- ssh {host} '(sleep 5; systemctl restart broker) >/dev/null 2>&1 &'";
        await site.ExpectAsync(0, $"{Restart} --brokers 2,3 {Detached}", "old process of broker 2", "Restarted 2");
        Assert.Equal(["broker-2", "broker-3"], await RestartedAsync());
        await site.ExpectServingAsync();

        // A stopped broker without replicas or a vote would stay on the old release.
        await site.AddAsync("broker-4");
        await site.RunAsync(
            """
            broker topic delete t --profile prod
            broker deploy prepare prod broker-4
            ssh broker-4 ~/dist/broker deploy install ~/prod/broker-4
            ssh broker-4 systemctl stop broker
            """);
        await site.ExpectAsync(1, $"{Restart} {Command}", "broker 4 is down");
        Assert.Empty(await RestartedAsync());

        async Task<string[]> RestartedAsync()
        {
            (string[] before, processes) = (processes, await Task.WhenAll(hosts.Select(site.ProcessOfAsync)));
            return [.. hosts.Where((_, index) => before[index] != processes[index])];
        }
    }
}
