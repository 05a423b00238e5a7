using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Hosts;

/// <summary>Starts clusters from the settings that the files in cluster-configs/ contain or render.</summary>
public sealed class DeploymentSampleTests
{
    [Fact]
    public Task Three_hosts_survive_one_failure() => RunHostsAsync("three-hosts.json", 3);

    [Fact]
    [Trait("Tier", "Full")]
    public Task Five_hosts_survive_two_failures() => RunHostsAsync("five-hosts.json", 5);

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Chaos_verify_passes_on_three_hosts_with_access_to_its_prefix_only()
    {
        using HostNetwork network = await HostNetwork.CreateAsync();
        using var deployment = new SampleDeployment(network);
        await StartHostsAsync(deployment, "three-hosts.json", 3);
        string admin = await deployment.WaitUntilReadyAsync();
        await File.WriteAllTextAsync(Path.Combine(network.Folder, "unplug.yaml"), """
            workload: bank
            rate: 50
            faults:
              unplug:
                inject: ip link set "port$CHAOS_BROKER_ID" down
                heal: ip link set "port$CHAOS_BROKER_ID" up
            steps:
              - { fault: unplug, target: leader, for: 4s }
              - { fault: unplug, target: coordinator, for: 4s }
            """, TestContext.Current.CancellationToken);
        await network.Client.ShellAsync(
            """
            export BROKER_BOOTSTRAP=broker-1:9092 BROKER_PROFILE=$2
            echo chaos-password | "$1" user set chaos
            "$1" acl add --principal User:chaos --operation All --prefixed \
                --topic chaos- --group chaos- --transactional-id chaos-
            sed 's/username=.*/username=chaos/; s/password=.*/password=chaos-password/' "$2" >"$3/chaos.properties"
            """,
            [Tree.Executable, admin, network.Folder]);

        string[] verify =
        [
            .. network.Client.Launcher, "env", "-C", network.Folder, $"PATH={Chaos.Clusters.Tool.SystemPath}",
            Tree.Executable, "chaos", "verify", "-b", "broker-1:9092,broker-2:9092,broker-3:9092",
            "--profile", "chaos.properties", "--scenario", "unplug.yaml", "--format", "json",
        ];
        string output = await ChildProcess.RunAsync(verify[0], verify[1..], "", TimeSpan.FromMinutes(10));

        JsonNode verdict = JsonNode.Parse(output)!;
        Assert.True((bool)verdict["valid"]!, output);
        Assert.Equal(2, (int)verdict["failover"]![0]!["times"]!);
    }

    // Follows "Replacing a dead host" in the operations manual.
    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_dead_host_is_replaced_by_one_with_another_name()
    {
        using HostNetwork network = await HostNetwork.CreateAsync();
        using var deployment = new SampleDeployment(network);
        await StartHostsAsync(deployment, "three-hosts.json", 3);
        string admin = await deployment.WaitUntilReadyAsync();
        Task<string> RunAsync(string script) => network.Client.ShellAsync(
            $"export BROKER_BOOTSTRAP=broker-2:9092 BROKER_PROFILE=$2\n{script}",
            [Tree.Executable, admin, deployment.Secret("")]);
        await RunAsync(""" "$1" topic create kept && seq 100 | "$1" produce kept""");

        await deployment.LoseAsync("broker-3");
        await RunAsync(""" "$1" tls create "$3" --renew --broker 3=broker-3b""");
        string config = Sample("three-hosts.json").Replace("3@broker-3:", "3@broker-3b:", StringComparison.Ordinal);
        await StartHostAsync(deployment, "broker-3b", 3, config);
        await deployment.WaitUntilReadyAsync();
        await RunAsync(""" "$1" cluster health --watch""");
        JsonNode quorum = JsonNode.Parse(await RunAsync(""" "$1" cluster voters list --format json"""))!;
        Assert.Equal([1, 2, 3], quorum["voters"]!.AsArray().Select(voter => (int)voter!["id"]!).Order());

        // Now every majority needs the new host.
        await deployment.LoseAsync("broker-1");
        string read = await RunAsync("""
            "$1" consume kept --from beginning --count 100
            echo more | "$1" produce kept
            """);
        Assert.Equal(Enumerable.Range(1, 100), read.TrimEnd().Split('\n').Select(int.Parse).Order());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task The_Compose_services_form_a_cluster()
    {
        using HostNetwork network = await HostNetwork.CreateAsync();
        using var deployment = new SampleDeployment(network);
        JsonObject services = (await SampleDeployment.RenderAsync(network, "compose.json"))["services"]!.AsObject();
        await deployment.CreateSecretsAsync(services.Select(service => $"{service.Key},localhost"));
        foreach ((string name, JsonNode? service) in services)
        {
            await deployment.StartAsync(
                name,
                service!["secrets"]!.AsArray().Select(secret => $"{secret!["source"]}")
                    .ToDictionary(secret => secret, secret => Read(deployment, secret)),
                [.. service["environment"]!.AsObject().Select(variable => $"{variable.Key}={variable.Value}")]);
        }

        await deployment.VerifyAsync(failures: 1);
        JsonNode probe = services["broker-3"]!["healthcheck"]!["test"]!;
        await network["broker-3"].RunAsync([.. probe.AsArray().Skip(1)
            .Select(word => $"{word}".Replace("/run/secrets", deployment.Secret(""), StringComparison.Ordinal))]);
    }

    private static async Task RunHostsAsync(string sample, int count)
    {
        using HostNetwork network = await HostNetwork.CreateAsync();
        using var deployment = new SampleDeployment(network);
        await StartHostsAsync(deployment, sample, count);
        await deployment.VerifyAsync(failures: count / 2);
    }

    private static async Task StartHostsAsync(SampleDeployment deployment, string sample, int count)
    {
        await deployment.CreateSecretsAsync(Enumerable.Range(1, count).Select(id => $"broker-{id}"));
        for (int id = 1; id <= count; id++)
            await StartHostAsync(deployment, $"broker-{id}", id, Sample(sample));
    }

    private static Task StartHostAsync(SampleDeployment deployment, string host, int id, string config) =>
        deployment.StartAsync(host, new Dictionary<string, string>
        {
            ["broker.json"] = config.Replace("\"broker.id\": 1", $"\"broker.id\": {id}", StringComparison.Ordinal),
            ["broker.pem"] = Read(deployment, $"broker-{id}.pem"),
            ["ca.crt"] = Read(deployment, "ca.crt"),
            ["admin.password"] = Read(deployment, "admin.password"),
        });

    private static string Sample(string name) => File.ReadAllText(Path.Combine(Tree.Root, "cluster-configs", name));

    private static string Read(SampleDeployment deployment, string name) => File.ReadAllText(deployment.Secret(name));
}
