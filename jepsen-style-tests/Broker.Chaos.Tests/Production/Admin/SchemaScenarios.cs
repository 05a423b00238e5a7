using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness;
using Broker.Chaos.Harness.Drills;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Chaos.Tests.Production.Admin.AdminScenario;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

internal static class SchemaScenarios
{
    public static async Task SchemasAsync(AdminScenario run)
    {
        // First, because imported ids would conflict with those of other registrations.
        await ImportAsync(run);

        (string name, string file) = (run.Name, Path.Combine(run.Profile.Folder, "schema.avsc"));
        await File.WriteAllTextAsync(file, "\"int\"", Token);
        await run.CliAsync($"schema register {name} {file}", Subject(name, Write));
        await run.CliAsync($"schema configure {name} --compatibility none", Subject(name, AlterConfigs));
        await run.HttpAsync($"POST subjects/{name}/versions", new { schema = "\"boolean\"" }, Subject(name, Write));
        Assert.Equal("[1,2]", await VersionsAsync(run, name));
        await run.CliAsync($"schema delete {name} --version 1", Subject(name, Delete));
        Assert.Equal("[2]", await VersionsAsync(run, name));
    }

    private static async Task ImportAsync(AdminScenario run)
    {
        string folder = Directory.CreateDirectory(Path.Combine(run.Profile.Folder, "source")).FullName;
        await using LoopbackNetwork network = new();
        await using NodeCluster source = new(folder, 1, network, [Tree.Broker], replicas: 1);
        source[1].AddSettings([new("schema.registry.bind", $"{source[1].Addresses.SchemaRegistry}")]);
        await source.StartAsync(Token);
        using HttpClient http = source.CreateHttpClient(TimeSpan.FromMinutes(1));
        http.BaseAddress = source.UrlOf(source[1].Addresses.SchemaRegistry, "");
        await http.CallAsync("POST subjects/imported/versions", new { schema = "\"string\"" }, Token);

        await run.CliAsync(
            $"schema import --from {http.BaseAddress}", Cluster(AlterConfigs), Subject("*", Read, Write, AlterConfigs));
        Assert.Equal("[1]", await VersionsAsync(run, "imported"));
        source.ThrowIfAnyExited();
    }

    private static async Task<string> VersionsAsync(AdminScenario run, string subject)
    {
        using HttpClient http = run.Profile.Registry(run.Profile.Cluster[1], run.Profile.Connection);
        JsonNode versions = await http.CallAsync($"GET subjects/{subject}/versions", null, Token);
        return versions.ToJsonString();
    }
}
