using System.Text;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Subjects;
using Broker.Client.SchemaRegistry;
using Xunit;

namespace Broker.Cli.Tests.Commands.Subjects;

public sealed class SchemaCommandTests(CliFixture cli) : IDisposable
{
    private const string Id = """{"name":"id","type":"long"}""";

    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("broker-schemas-");
    private readonly string _subject = $"s{Guid.NewGuid():N}";
    private readonly SchemaRegistryClient _registry = new(cli.Cluster.SchemaRegistryUrl);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _registry.Dispose();
        _files.Delete(recursive: true);
    }

    [Fact]
    public async Task A_schema_is_registered_listed_printed_and_deleted()
    {
        string second = Order(Id, """{"name":"note","type":"string","default":""}""");
        string windows = Write("windows.json", $"// exported\r\n{second}\r\n", Encoding.Unicode);

        string registered = (await cli.RunAsync(
            "schema", "register", "--subject", _subject, Write("a.avsc", Order(Id)), Write("b.avsc", second), windows))
            .Success();
        Assert.Matches(@"^\w+: version 1, id \d+\n(\w+: version 2, id \d+\n)\1$", registered);

        string printed = (await cli.RunAsync("schema", "get", _subject)).Success();
        Assert.Equal(2, (await _registry.FindAsync(_subject, new(SchemaType.Avro, printed), token: Token))?.Version);

        (await cli.RunAsync("schema", "delete", _subject, "--version", "1")).Success();
        string versions = (await cli.RunAsync("schema", "list", _subject, "--deleted")).Success();
        Assert.Matches(@"1 +\d+ +AVRO +deleted\s+2 +\d+ +AVRO +active", versions);

        (await cli.RunAsync("schema", "delete", _subject, "--permanent")).Success();
        Assert.Equal("", (await cli.RunAsync("schema", "list", "--deleted", "--prefix", _subject)).Success());
    }

    [Fact]
    public async Task A_permanent_delete_that_a_protection_refuses_leaves_the_subject_usable()
    {
        string topic = await cli.NewTopicAsync(), subject = $"{topic}-value";
        await _registry.RegisterAsync(subject, new(SchemaType.Avro, "\"long\""), token: Token);
        (await cli.RunAsync("protection", "add", topic)).Success();

        Assert.Contains("is protected", (await cli.RunAsync("schema", "delete", subject, "--permanent")).Error);

        Assert.Equal([1], await _registry.ListVersionsAsync(subject, token: Token));
        (await cli.RunAsync("protection", "remove", topic)).Success();
    }

    [Fact]
    public async Task Check_reports_every_file_and_changes_nothing()
    {
        await _registry.RegisterAsync(_subject, new(SchemaType.Avro, Order(Id)), token: Token);
        string good = $"{_subject}={Write("good.avsc", Order(Id, """{"name":"n","type":"int","default":0}"""))}";
        string bad = Write($"{_subject}.avsc", Order(Id, """{"name":"currency","type":"string"}"""));
        string fresh = Write($"{_subject}-new.proto", """syntax = "proto3"; message Refund { int64 id = 1; }""");
        string invalid = Write("invalid.avsc", Order("""{"name":"id","type":"strng"}"""));

        Assert.Contains("new subject", (await cli.RunAsync("schema", "check", good, fresh)).Success());

        CliResult text = await cli.RunAsync("schema", "check", _subject, bad);
        Assert.Matches(@"incompatible with \w+\n  \S*currency, version 1: .*default", text.Output);
        Assert.Equal(3, text.Code);

        CliResult json = await cli.RunAsync("schema", "check", invalid, bad, good, fresh, "--format", "json");
        JsonArray files = JsonNode.Parse(json.Output)!["files"]!.AsArray();
        Assert.Equal(["invalid", "incompatible", "compatible", "new"], files.Select(file => $"{file!["status"]}"));
        Assert.Contains("strng", $"{files[0]!["error"]}");
        Assert.EndsWith("currency", $"{files[1]!["incompatibilities"]![0]!["field"]}");
        Assert.Equal(2, json.Code);
        Assert.Equal([_subject], await _registry.ListSubjectsAsync(_subject, token: Token));
        Assert.Equal([1], await _registry.ListVersionsAsync(_subject, token: Token));
    }

    [Fact]
    public async Task Files_refer_to_earlier_ones_by_option_and_by_import_path()
    {
        string money = $"{_subject}/money.proto";
        string[] files =
        [
            $"{_subject}-a={Write("a.avsc", """{"type":"enum","name":"shop.Size","symbols":["S"]}""")}",
            $"{_subject}-b={Write("b.avsc", Order("""{"name":"size","type":"shop.Size"}"""))}",
            $"{money}={Write("c.proto", """syntax = "proto3"; message Money { int64 cents = 1; }""")}",
            $"{_subject}-d=" + Write("d.proto", $$"""
                syntax = "proto3";
                // import "{{_subject}}-a";
                import "{{money}}";
                import "google/protobuf/timestamp.proto";
                message Order { Money total = 1; google.protobuf.Timestamp at = 2; }
                """),
        ];

        (await cli.RunAsync(["schema", "register", "--reference", $"shop.Size={_subject}-a@1", .. files])).Success();

        Assert.Equal(
            [new SchemaReference("shop.Size", $"{_subject}-a", 1)],
            (await _registry.GetVersionAsync($"{_subject}-b", token: Token)).Schema.References);
        Assert.Equal(
            [new SchemaReference(money, money, 1)],
            (await _registry.GetVersionAsync($"{_subject}-d", token: Token)).Schema.References);
    }

    [Fact]
    public void A_subject_may_look_like_a_path_but_a_mistyped_file_is_no_subject()
    {
        string file = Write("slot.proto", "");

        string[] subjects = ["slots", "yard/slot.proto", "slot.proto", "https://example.com/a.json", file];
        Assert.All(subjects, subject => Assert.True(SchemaFileOptions.IsSubject(subject, file)));
        Assert.True(SchemaFileOptions.IsSubject("slot.proto", "-"));
        Assert.All(["typo.proto", "typo/crate.proto"], typo => Assert.False(SchemaFileOptions.IsSubject(typo, file)));
        Assert.True(SchemaFileOptions.IsSubject("v2/orders.avsc", "avro/v2/orders.avsc"));
        Assert.False(SchemaFileOptions.IsSubject("typo/orders.avsc", "v2/orders.avsc"));
        Assert.False(SchemaFileOptions.IsSubject("2/orders.avsc", "v2/orders.avsc"));
        Assert.False(SchemaFileOptions.IsSubject("typo/slot.proto", file, isCheck: true));
        Assert.True(SchemaFileOptions.IsSubject("yard/slot.proto", "protos/yard/slot.proto", isCheck: true));
        Assert.False(SchemaFileOptions.IsSubject("./typo/slot.proto", file));
        Assert.False(SchemaFileOptions.IsSubject(Write("crate.proto", ""), file));
        Assert.False(SchemaFileOptions.IsSubject(Path.Combine(_files.FullName, "typo.proto"), file));
    }

    [Fact]
    public async Task A_subject_gets_its_own_level_and_mode()
    {
        CliResult result = await cli.RunAsync(
            "schema", "configure", _subject, "--compatibility", "full-transitive", "--mode", "readonly");

        Assert.Equal("compatibility FULL_TRANSITIVE, mode READONLY\n", result.Success());
        Assert.Equal(RegistryMode.ReadOnly, await _registry.GetModeAsync(_subject, inherit: false, Token));
    }

    [Theory]
    [InlineData("a.AVSC", "{}", SchemaType.Avro)]
    [InlineData("a.json", """{"type": "record", "name": "A", "fields": []}""", SchemaType.Avro)]
    [InlineData("a.json", """{"$schema": "x", "const": {"type": "record"}}""", SchemaType.Json)]
    [InlineData("a.json", """{"type": "string"}""", SchemaType.Json)]
    [InlineData("-", "// Orders\nmessage Order {}", SchemaType.Protobuf)]
    [InlineData("-", "\"string\"", SchemaType.Avro)]
    [InlineData("a.txt", """{"type": "string"}""", null)]
    public void The_format_is_inferred_unless_it_is_ambiguous(string path, string text, SchemaType? expected) =>
        Assert.Equal(expected, SchemaFile.InferType(path, text));

    private static string Order(params string[] fields) =>
        $$"""{"type":"record","name":"Order","fields":[{{string.Join(',', fields)}}]}""";

    private string Write(string name, string text, Encoding? encoding = null)
    {
        string path = Path.Combine(_files.FullName, name);
        File.WriteAllText(path, text, encoding ?? new UTF8Encoding(false));
        return path;
    }
}
