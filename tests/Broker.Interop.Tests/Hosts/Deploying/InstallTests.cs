using System.Diagnostics;
using System.Text.Json.Nodes;
using Xunit;

namespace Broker.Interop.Tests.Hosts.Deploying;

/// <summary>What <c>broker deploy install</c> refuses, and how it explains a cluster that does not form.</summary>
[Trait("Tier", "Full")]
public sealed class InstallTests
{
    [Fact]
    public async Task A_dry_run_and_every_refusal_leave_the_host_unchanged()
    {
        await using Site site = await Site.CreateAsync("broker-1", "broker-2");
        await site.RunAsync("broker deploy prepare prod broker-1 broker-2 broker-3");
        await site.RunAsync("broker deploy prepare other broker-1");
        const string Install = "ssh broker-1 ~/dist/broker deploy install";
        const string State = "ssh broker-1 'find $SITE/broker-1/layers /var/lib/broker -ls'";
        string fresh = await site.RunAsync(State);

        await site.ExpectAsync(0, $"{Install} ~/prod/broker-1 --dry-run", "would write /etc/broker/", "would start");
        JsonNode planned = await JsonAsync("~/prod/broker-1 --dry-run");
        Assert.Equal((true, null), ((bool)planned["dryRun"]!, planned["state"]));
        Assert.Equal("start the broker", $"{planned["steps"]!.AsArray()[^1]}");
        await site.ExpectAsync(2, $"{Install} ~/prod/broker-2", "for broker-2 (192.0.2.3), but this host is broker-1");
        await site.ExpectAsync(2, $"{Install} ~/prod/broker-3", "broker-3, which does not resolve");
        await site.ExpectAsync(2, $"{Install} ~/prod", "ca.key");
        await site.ExpectAsync(
            2, $"ssh broker-1 {Clock("-3d")} ~/dist/broker deploy install ~/prod/broker-1", "clock shows");
        await site.RunAsync("cp -r prod/broker-1 mixed; cp prod/broker-2/broker.pem mixed");
        await site.ExpectAsync(2, $"{Install} ~/mixed", "not valid for host name 'broker-1'");
        await site.RunAsync("cp other/broker-1/broker.pem mixed");
        await site.ExpectAsync(2, $"{Install} ~/mixed", "is not trusted");
        Assert.Equal(fresh, await site.RunAsync(State));
        Assert.Equal("0", await site.ProcessOfAsync("broker-1"));

        await site.ExpectAsync(0, $"{Install} ~/other/broker-1 --no-start", "write /etc/broker/broker.json");
        Assert.Equal("0", await site.ProcessOfAsync("broker-1"));
        await site.ExpectAsync(0, $"{Install} ~/other/broker-1", "Broker 1 is ready.");
        await site.RunAsync("broker topic create t --profile other; echo kept | broker produce t --profile other");
        string process = await site.ProcessOfAsync("broker-1");
        await site.ExpectAsync(0, $"{Install} ~/other/broker-1", "The files are up to date.", "Broker 1 is ready.");
        Assert.Equal(
            """{"broker":1,"dryRun":false,"steps":[],"needsRestart":false,"state":"ready"}""",
            (await JsonAsync("~/other/broker-1")).ToJsonString());
        await site.ExpectAsync(2, $"{Install} ~/prod/broker-1", "belongs to another cluster");
        Assert.Equal(process, await site.ProcessOfAsync("broker-1"));

        // A repetition finds the files up to date, but the process still has the old settings.
        await site.RunAsync("broker deploy prepare other --amqp");
        Assert.True((bool)(await JsonAsync("~/other/broker-1"))["needsRestart"]!);
        Assert.True((bool)(await JsonAsync("~/other/broker-1"))["needsRestart"]!);
        await site.RunAsync("ssh broker-1 systemctl restart broker");
        await site.ExpectAsync(0, $"{Install} ~/other/broker-1", "Broker 1 is ready.");

        // As after reinstalling the operating system.
        await site.RunAsync("ssh broker-1 'systemctl stop broker; rm -r /etc/broker'");
        await site.ExpectAsync(2, $"{Install} ~/other/broker-1", "--use-existing-data");
        await site.RunAsync($"{Install} ~/other/broker-1 --use-existing-data");
        Assert.Equal("kept\n", await site.RunAsync("broker consume t --profile other --from earliest --until-end"));

        await site.RunAsync("ssh broker-1 'systemctl stop broker; chown -R root /var/lib/broker'");
        await site.ExpectAsync(1, $"{Install} ~/other/broker-1 --no-wait", "has exited", "chown -R broker:broker");

        const string Newer = "#!/bin/sh\necho 99.0.0+abc\n";
        const string Executable = "/usr/local/bin/broker";
        await site.RunAsync($"ssh broker-1 'rm {Executable}; cat >{Executable}; chmod +x {Executable}'", Newer);
        await site.ExpectAsync(0, $"{Install} ~/other/broker-1 --no-start", "the newer release 99.0.0");
        Assert.Equal(Newer, await site.RunAsync($"ssh broker-1 cat {Executable}"));

        async Task<JsonNode> JsonAsync(string arguments) =>
            JsonNode.Parse(await site.RunAsync($"{Install} {arguments} --format json 2>/dev/null"))!;
    }

    [Fact]
    public async Task It_names_each_obstacle_and_ends_when_the_last_is_gone()
    {
        Requires.Programs("nft");
        await using Site site = await Site.CreateAsync("broker-1", "broker-2");
        await site.RunAsync(
            """
            broker deploy prepare prod broker-1 broker-2 broker-3
            broker deploy prepare other broker-1 broker-2 broker-3
            """);
        await site.ExpectAsync(
            1, "ssh broker-1 ~/dist/broker deploy install ~/prod/broker-1 --timeout 2s", "not ready in time");
        using Process install = site.Start("exec ssh broker-1 exec broker deploy install ~/prod/broker-1");
        try
        {
            await UntilAsync("broker 2 on broker-2: port 9192 is closed");
            await UntilAsync("broker 3 on broker-3: the name broker-3 does not resolve");

            const string Firewall =
                "nft add table inet t; nft add chain inet t c { type filter hook input priority 0\\; }";
            await site.RunAsync($"ssh broker-2 '{Firewall}; nft add rule inet t c tcp dport 9192 drop'");
            await UntilAsync("port 9192 at 192.0.2.3 does not respond");

            await site.RunAsync("ssh broker-2 nft flush ruleset");
            await InstallAsync("other/broker-2");
            await UntilAsync("bundle of another cluster");
            await InstallAsync("prod/broker-3 --skip-host-check");
            await UntilAsync("only for [broker-3]. That host has another host's bundle");

            await InstallAsync("prod/broker-2");
            await site.RunAsync($"ssh broker-2 {Clock("-3d")} systemctl restart broker");
            await UntilAsync("broker 2 on broker-2: its clock shows");

            await site.RunAsync("ssh broker-2 systemctl restart broker");
            await site.AddAsync("broker-3");
            await site.RunAsync("ssh broker-3 ~/dist/broker deploy install ~/prod/broker-3 --no-wait");
            await UntilAsync("Broker 1 is ready.");
            await install.WaitForExitAsync(TestContext.Current.CancellationToken);
            Assert.Equal(0, install.ExitCode);
        }
        finally
        {
            install.Kill(entireProcessTree: true);
        }

        Task InstallAsync(string bundle) => site.RunAsync(
            $"""
            ssh broker-2 'systemctl kill --signal=KILL broker; rm -rf /etc/broker /var/lib/broker/data'
            ssh broker-2 ~/dist/broker deploy install ~/{bundle} --no-wait
            """);

        async Task UntilAsync(string text)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
            for (string? line = ""; !line.Contains(text, StringComparison.Ordinal);)
            {
                line = await install.StandardOutput.ReadLineAsync(limit.Token);
                Assert.True(line is not null, $"The command ended without printing: {text}");
                TestContext.Current.TestOutputHelper!.WriteLine(line);
            }
        }
    }

    private static string Clock(string offset)
    {
        string? library = Directory.GetDirectories("/usr/lib")
            .Select(each => $"{each}/faketime/libfaketimeMT.so.1").FirstOrDefault(File.Exists);
        Requires.That(library is not null, "libfaketime");
        return $"env LD_PRELOAD={library} FAKETIME={offset} DONT_FAKE_MONOTONIC=1 FAKETIME_DISABLE_SHM=1";
    }
}
