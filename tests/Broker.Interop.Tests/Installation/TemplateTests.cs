using Broker.Interop.Tests.Clients;
using Xunit;
using static Broker.Interop.Tests.Installation.Distribution;

namespace Broker.Interop.Tests.Installation;

/// <summary>Creates solutions from the packaged templates, outside the checkout, as a new user does.</summary>
[Trait("Tier", "Full")]
public sealed class TemplateTests : IDisposable
{
    private const string Traps = """
        using Broker.Client;

        public static class Traps
        {
            public static async Task RunAsync(IBrokerConsumer<int, int> input, IBrokerProducer<int, int> output)
            {
                await foreach (var chunk in input.ReadAsync().Chunk(10))
                    Console.WriteLine(chunk.Length);
                await foreach (var record in input.ReadAsync())
                    _ = Task.Run(() => Console.WriteLine(record.Value));
                _ = output.SendAsync("copies", 1, 1);
                await foreach (var record in input.ReadAsync())
                    await output.PostAsync("copies", record.Key, record.Value);
            }
        }
        """;

    private static readonly string[] Rules = ["BRK0001", "BRK0002", "BRK0003", "BRK0004"];

    private readonly string _folder = Directory.CreateTempSubdirectory("template-").FullName;

    private string Solution => Path.Combine(_folder, "app");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("broker-worker", "2nd-shop.billing", 3)]
    [InlineData("broker-aspire", "my-shop.Broker", 1)]
    public async Task A_new_solution_builds_and_passes_its_tests_which_kill_a_broker(
        string template, string name, int tests)
    {
        await CreateAsync(template, name);
        await RunAsync("dotnet", "build", "-p:TreatWarningsAsErrors=true");

        Assert.Matches($@"failed: 0\s+succeeded: {tests}\s", await RunAsync("dotnet", "test", "--no-build"));
    }

    [Fact]
    public async Task The_worker_survives_the_chaos_run_in_its_readme()
    {
        await CreateAsync("broker-worker", "Billing");
        string commands = File.ReadAllText(Path.Combine(Solution, "README.md")).Split("```sh")[^1].Split("```")[0];

        string report = await RunAsync(
            $"PATH={await Dist.Value}:{Environment.GetEnvironmentVariable("PATH")}", "sh", "-ec", commands);

        TestContext.Current.TestOutputHelper!.WriteLine(report);
        Assert.Contains("program-kill", report);
        Assert.Contains("No anomaly", report);
    }

    [Fact]
    public async Task The_analyzer_warns_any_build_and_fails_a_template_until_it_is_fixed()
    {
        await CreateAsync("broker-worker", "Billing");
        File.WriteAllText(Path.Combine(Solution, "Billing.Worker", "Traps.cs"), Traps);
        string config = Path.Combine(Solution, ".editorconfig"), raised = File.ReadAllText(config);
        const string Build =
            "dotnet build Billing.Worker -warnaserror -p:TreatWarningsAsErrors=true -p:NuGetAudit=false";

        File.WriteAllText(config, "[*.cs]\n");
        string warnings = await RunAsync("dotnet", "build", "Billing.Worker", "-p:TreatWarningsAsErrors=false");
        Assert.All(Rules, rule => Assert.Contains($"warning {rule}", warnings));

        File.WriteAllText(config, raised);
        string errors = await RunAsync("sh", "-c", $"! {Build}");
        Assert.All(Rules, rule => Assert.Contains($"error {rule}", errors));

        await RunAsync(["dotnet", "format", "analyzers", "Billing.Worker", "--diagnostics", .. Rules]);
        await RunAsync("sh", "-c", Build);
    }

    private async Task CreateAsync(string template, string name)
    {
        string dist = await Dist.Value;
        string[] hive = ["--debug:custom-hive", Path.Combine(_folder, "templates")];
        Directory.CreateDirectory(Solution);
        await RunAsync(["dotnet", "new", "install", $"{dist}/Broker.Templates.{PackageVersion}.nupkg", .. hive]);
        await RunAsync(
            ["dotnet", "new", template, "-n", name, "-o", ".", "--feed", dist, "--no-update-check", .. hive]);
    }

    // A private cache keeps this build's packages out of the global one. Naming another container runtime keeps
    // Aspire's orchestrator from probing Docker.
    private Task<string> RunAsync(params string[] command) => ChildProcess.RunAsync(
        "env",
        [
            "-C", Solution, $"NUGET_PACKAGES={_folder}/packages", "ASPIRE_CONTAINER_RUNTIME=podman",
            "DOTNET_CLI_TELEMETRY_OPTOUT=1", "MSBUILDDISABLENODEREUSE=1", "UseSharedCompilation=false", .. command,
        ],
        "",
        BuildLimit);
}
