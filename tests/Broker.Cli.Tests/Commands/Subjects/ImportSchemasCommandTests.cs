using Broker.Cli.Commands.Subjects;
using Broker.Client.SchemaRegistry;
using Broker.Testing;
using Broker.Workflows.Migration.Schemas;
using Xunit;

namespace Broker.Cli.Tests.Commands.Subjects;

[Trait("Tier", "Default")]
public sealed class ImportSchemasCommandTests(CliFixture cli) : IAsyncLifetime
{
    private TestCluster[] _clusters = [];
    private SchemaRegistryClient _source = null!;
    private SchemaRegistryClient _target = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _clusters = await Task.WhenAll(TestCluster.StartAsync(1), TestCluster.StartAsync(1));
        (_source, _target) = (new(_clusters[0].SchemaRegistryUrl), new(_clusters[1].SchemaRegistryUrl));
    }

    public async ValueTask DisposeAsync()
    {
        _source.Dispose();
        _target.Dispose();
        foreach (TestCluster cluster in _clusters)
            await cluster.DisposeAsync();
    }

    [Fact]
    public async Task An_import_copies_everything_and_can_be_repeated()
    {
        SchemaDefinition user = new(SchemaType.Avro, """{"type":"array","items":"Size"}""")
        {
            References = [new("Size", "z/size", 1)],
        };
        await _source.SetCompatibilityAsync(null, CompatibilityLevel.None, Token);
        await _source.RegisterAsync("z/size", Enum("Size"), token: Token);
        await _source.RegisterAsync("a", user, token: Token);
        await _source.RegisterAsync("b", Enum("Removed"), token: Token);
        await _source.RegisterAsync("b", Enum("Kept"), token: Token);
        await _source.DeleteVersionAsync("b", 1, token: Token);
        await _source.DeleteVersionAsync("b", 1, permanent: true, Token);
        await _source.SetCompatibilityAsync("b", CompatibilityLevel.FullTransitive, Token);
        await _source.SetConfigAsync(null, "normalize", "true", Token);
        await _source.SetConfigAsync("b", "normalize", "false", Token);
        await _source.SetConfigAsync("b", "compatibilityPolicy", "LENIENT", Token);
        await _source.DeleteSubjectAsync("a", token: Token);
        await _source.DeleteSubjectAsync("z/size", token: Token);

        Assert.Contains("Would import 3 versions", (await ImportAsync("--plan")).Success());
        Assert.Contains("Would import 2 versions", (await ImportAsync("--dry-run", "--subject", "a*")).Success());
        Assert.Contains("missing or excluded", (await ImportAsync("--exclude", "z/*")).Output);
        Assert.Empty(await _target.ListSubjectsAsync(includeDeleted: true, token: Token));
        Assert.Contains("Looked up 1 version; differences: 0\nImported 3 versions", (await ImportAsync()).Success());
        await AssertCopiedAsync();

        await _source.RegisterAsync("z/size", Enum("Size"), token: Token);
        await _source.DeleteVersionAsync("b", 2, token: Token);
        Assert.Contains("Imported 1 version; 3 were already there", (await ImportAsync()).Success());
        await AssertCopiedAsync();
        Assert.True(await _target.RegisterAsync("c", Enum("Later"), token: Token) > 4);
    }

    [Fact]
    public async Task Conflicts_failures_and_differences_are_reported()
    {
        await _source.RegisterAsync("b", Enum("First"), token: Token);
        await _source.RegisterAsync("a", Enum("Second"), token: Token);
        await _target.RegisterAsync("other", Enum("Other"), token: Token);

        CliResult conflict = await ImportAsync();
        Assert.Contains("conflict: b version 1: id 1 is another schema in the target", conflict.Output);
        Assert.Equal(3, conflict.Code);
        Assert.Equal(["other"], await _target.ListSubjectsAsync(token: Token));

        CliResult partial = await ImportAsync("--skip-conflicts");
        Assert.Contains("skipped: b version 1", partial.Output);
        Assert.Equal(3, partial.Code);
        Assert.Equal(["a", "other"], await _target.ListSubjectsAsync(token: Token));

        await _source.RegisterAsync("c", Enum("Third"), token: Token);
        await _target.SetModeAsync(null, RegistryMode.Import, force: true, Token);
        await _target.ImportAsync(new("a", 2, 9, Enum("Second")), Token);
        await _target.SetModeAsync(null, RegistryMode.ReadWrite, token: Token);

        // The id stays taken, which no list shows.
        await _target.DeleteSubjectAsync("other", token: Token);
        await _target.DeleteSubjectAsync("other", permanent: true, Token);
        CliResult failure = await ImportAsync();
        Assert.Contains("importing b version 1 failed", failure.Error);
        Assert.Contains("finds version 1 with id 2 in the source, but version 2 with id 9", failure.Output);
        Assert.Equal(["a", "c"], await _target.ListSubjectsAsync(token: Token));
        Assert.Equal(1, failure.Code);
        Assert.Equal(RegistryMode.ReadWrite, await _target.GetModeAsync(token: Token));
    }

    [Fact]
    public async Task A_partial_import_reserves_ids_and_copies_a_named_config()
    {
        await _source.RegisterAsync("a", Enum("First"), token: Token);
        await _source.RegisterAsync("b", Enum("Second"), token: Token);
        await _source.SetCompatibilityAsync("empty", CompatibilityLevel.Full, Token);

        Assert.Contains("no such subject", (await ImportAsync("--subject", "absent")).Error);
        Assert.Contains("ids above 2000000", (await ImportAsync("--subject", "a")).Error);
        Assert.Equal(0, (await ImportAsync("--subject", "empty")).Code);
        Assert.Equal(CompatibilityLevel.Full, await _target.GetCompatibilityAsync("empty", token: Token));
        Assert.Equal(["a"], await _target.ListSubjectsAsync(includeDeleted: true, token: Token));
        Assert.Equal(2_000_001, await _target.RegisterAsync("new", Enum("New"), token: Token));

        await _source.RegisterAsync("c", Enum("Third"), token: Token);
        Assert.Contains("Imported 2 versions", (await ImportAsync()).Success());

        // A subject that is left out may have an id far above the others.
        await _source.SetModeAsync(null, RegistryMode.Import, force: true, Token);
        await _source.ImportAsync(new("high", 1, 2_000_002, Enum("High")), Token);
        Assert.Contains("ids above 4000000", (await ImportAsync("--subject", "a")).Error);

        // A killed import leaves its placeholder behind.
        await _target.SetModeAsync(null, RegistryMode.Import, force: true, Token);
        await _target.ImportAsync(new("__import_reserved_ids", 1, 4_000_000, new(SchemaType.Avro, "\"null\"")), Token);
        Assert.Contains("have only a config", (await ImportAsync("--format", "json")).Output);
        Assert.Empty(await _target.ListSubjectsAsync("__", includeDeleted: true, Token));
    }

    private static SchemaDefinition Enum(string name) =>
        new(SchemaType.Avro, $$"""{"type":"enum","name":"{{name}}","symbols":["A"]}""");

    private Task<CliResult> ImportAsync(params string[] options) => cli.RunAsync(
    [
        "schema", "import", "--from", _clusters[0].SchemaRegistryUrl, "-b", _clusters[1].BootstrapServers, .. options,
    ]);

    private async Task AssertCopiedAsync()
    {
        RegistrySnapshot source = await RegistrySnapshot.ReadAsync(_source, null, ImportScope.All, Token);
        RegistrySnapshot target = await RegistrySnapshot.ReadAsync(_target, null, ImportScope.All, Token);
        Assert.Equal(source.Versions.Values.ToHashSet(), target.Versions.Values.ToHashSet());
        Assert.Contains(target.Versions.Values, version => version.IsDeleted);
        Assert.Equal(source.Settings.ToHashSet(), target.Settings.ToHashSet());
        Assert.Equal(("true", "false"), (target.Settings[(null, "normalize")], target.Settings[("b", "normalize")]));
        Assert.Equal(CompatibilityLevel.None, target.Level);
        Assert.Equal(CompatibilityLevel.FullTransitive, target.Levels["b"]);
        Assert.Equal(RegistryMode.ReadWrite, await _target.GetModeAsync(token: Token));
    }
}
