using Broker.Interop.Tests.Manual;
using Xunit;

namespace Broker.Interop.Tests.Hosts.Deploying;

/// <summary>The unit and its sandbox under a real systemd.</summary>
[Trait("Tier", "Full")]
public sealed class SystemdTests
{
    private const string Machine = "broker-3";
    private const string Kcat = "kcat -q -F ~/.config/broker/prod.properties";

    private static string Notices => Path.Combine(Path.GetDirectoryName(Tree.Executable)!, "THIRD-PARTY-NOTICES.txt");

    [Fact]
    [Runs(DeploymentTests.Guide, "Restart or upgrade#2", "Restart or upgrade#3")]
    public async Task The_package_joins_a_cluster_and_survives_a_crash_an_upgrade_and_reboots()
    {
        await using Site site = await CreateAsync("broker-1", "broker-2");
        using VirtualMachine machine = await VirtualMachine.StartAsync(site, Machine);
        await site.RunAsync(
            $"""
            '{Tree.Scripts}/lib/package/deb.sh' dist/broker '{Notices}' $(broker --version | cut -d+ -f1) dist
            scp dist/broker_*.deb {Machine}: && ssh {Machine} sudo dpkg -i 'broker_*.deb'
            """);

        await site.RunAsync(CodeBlock.Under(DeploymentTests.Guide, "Linux hosts")[0]);

        await VerifySandboxAsync(site, "/usr/bin/broker");
        await site.RunAsync($"broker topic create t --profile prod; seq 1000 | {Kcat} -P -t t");
        string crashed = await site.ProcessOfAsync(Machine);
        await site.RunAsync(
            $"""
            ssh {Machine} sudo systemctl kill --signal=KILL broker
            until [ "$(ssh {Machine} systemctl show -p NRestarts --value broker)" = 1 ]; do sleep 1; done
            until ssh {Machine} systemctl is-active broker; do sleep 1; done
            """);
        Assert.NotEqual(crashed, await site.ProcessOfAsync(Machine));

        // Only the machine has the package.
        string[] upgrades = CodeBlock.Under(DeploymentTests.Guide, "Restart or upgrade");
        Assert.Contains("Restarted 1 broker.", await site.RunAsync(upgrades[1].Replace(" -- ", " --brokers 3 -- ")));
        Assert.Contains("Restarted 2 brokers.", await site.RunAsync(upgrades[2].Replace(" -- ", " --brokers 1,2 -- ")));

        const string Boot = $"ssh {Machine} cat /proc/sys/kernel/random/boot_id";
        string boot = await site.RunAsync(Boot);
        await site.RunAsync(
            "broker deploy restart --profile prod --brokers 3 -- ssh {host} sudo systemd-run --on-active=1 reboot");
        Assert.NotEqual(boot, await site.RunAsync(Boot));
        await site.ExpectAsync(0, $"ssh {Machine} sudo journalctl -b -1 -u broker", "Deactivated successfully");

        // Broker 3 is then needed for every majority.
        await site.RunAsync("ssh broker-1 systemctl kill --signal=KILL broker");
        await site.RunAsync($"seq 1001 2000 | {Kcat} -PE -t t -X enable.idempotence=true");
        await site.RunAsync($"cmp <(seq 2000) <({Kcat} -CE -c2000 -m30 -t t 2>/dev/null | sort -n)");
    }

    [Fact]
    public async Task The_bare_executable_writes_outside_its_state_directory_and_survives_a_power_loss()
    {
        await using Site site = await CreateAsync();
        using VirtualMachine machine = await VirtualMachine.StartAsync(site, Machine);

        await site.RunAsync(
            $"""
            broker deploy prepare prod {Machine} --amqp --schema-registry --set 'data.dir=/srv/broker data' \
                --remote-storage file:///mnt/backups --set backup.interval.ms=2000
            scp -r dist/broker prod/{Machine} {Machine}:
            ssh {Machine} sudo ./broker deploy install {Machine}
            broker topic create t --profile prod
            seq 1000 | {Kcat} -P -t t
            until ssh {Machine} sudo broker backup verify --config /etc/broker/broker.json; do sleep 1; done
            """);

        await VerifySandboxAsync(site, "/usr/local/bin/broker");
        string boot = (await site.RunAsync($"ssh {Machine} cat /proc/sys/kernel/random/boot_id")).Trim();
        await machine.ResetAsync();
        await site.RunAsync(
            $"""
            until now=$(timeout 30 ssh {Machine} cat /proc/sys/kernel/random/boot_id) && [ $now != {boot} ]
            do sleep 2; done
            until ssh {Machine} systemctl is-active broker; do sleep 2; done
            cmp <(seq 1000) <({Kcat} -Ce -t t | sort -n)
            """);

        // The unit restarts a broker that fails, and the installation must not wait through that.
        await site.RunAsync($"ssh {Machine} 'sudo systemctl stop broker && sudo chown -R root \"/srv/broker data\"'");
        await site.ExpectAsync(
            1, $"ssh {Machine} sudo broker deploy install {Machine}", "has exited", "/srv/broker data");
    }

    private static Task<Site> CreateAsync(params string[] hosts)
    {
        Requires.That(File.Exists(Notices), "the native executable of scripts/package in BROKER_EXECUTABLE");
        return Site.CreateAsync(hosts);
    }

    private static async Task VerifySandboxAsync(Site site, string executable)
    {
        await site.RunAsync($"until ssh {Machine} systemctl is-active broker; do sleep 1; done");
        string process = $"/proc/{await site.ProcessOfAsync(Machine)}";
        string status = await site.RunAsync(
            $"ssh {Machine} 'cd {process}; sudo readlink exe; stat -c %U .; cat status mounts'");
        Assert.StartsWith($"{executable}\nbroker\n", status, StringComparison.Ordinal);
        Assert.Matches(@"(?s)CapBnd:\s+0+\n.*NoNewPrivs:\s+1\nSeccomp:\s+2\n.*/dev/vda / ext4 ro,", status);
        await site.ExpectAsync(0, $"ssh {Machine} systemctl show -p StatusText broker", "Serving clients");
        await site.RunAsync("broker cluster health --watch --profile prod");
    }
}
