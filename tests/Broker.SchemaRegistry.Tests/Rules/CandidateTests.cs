using Broker.SchemaRegistry.State;
using Broker.SchemaRegistry.Tests.Support;
using Broker.Schemas;
using Broker.Schemas.Tests;
using Google.Protobuf;
using static Broker.SchemaRegistry.RegistryException;
using static Broker.SchemaRegistry.Tests.Support.RegistryBench;
using static Broker.SchemaRegistry.Tests.Support.Samples;

namespace Broker.SchemaRegistry.Tests.Rules;

public sealed class CandidateTests : IDisposable
{
    private const string Bin = "{'type':'record','name':'depot.Bin','fields':[{'name':'row','type':'int'}]}";

    private readonly RegistryBench _bench = new();

    private RegistryService Service => _bench.Service;

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(SchemaFormat.Avro)]
    [InlineData(SchemaFormat.Protobuf)]
    internal async Task Every_file_is_found_by_the_text_that_a_library_prints_for_it(SchemaFormat format)
    {
        await Service.SetConfigAsync(Caller, new("") { Compatibility = CompatibilityLevel.None });
        await _bench.RegisterAsync("bin", Request(Bin));
        foreach (int seed in Search.Seeds(Tier.FixedSeeds(300), first: 0))
        {
            // The two versions differ in one value.
            var (first, second) = (Generate(seed, value: 1), Generate(seed, value: 2));
            string subject = $"seed-{seed}";
            int id = await _bench.RegisterAsync(subject, first.File);
            await RefusedAsync(SchemaNotFound, () => FindAsync(subject, second.Printed));
            int next = await _bench.RegisterAsync(subject, second.File);

            Assert.Equal(id, await FindAsync(subject, first.Printed));
            Assert.Equal(next, await FindAsync(subject, second.Printed));
            Assert.Equal(id, await _bench.RegisterAsync(subject, first.Printed));
        }

        (SchemaRequest File, SchemaRequest Printed) Generate(int seed, int value) =>
            format == SchemaFormat.Avro ? AvroFile(new(seed), value) : ProtoFile(new(seed), value);
    }

    [Fact]
    public async Task A_new_hint_or_reference_is_found_as_the_old_version_until_it_is_registered()
    {
        await _bench.RegisterAsync("bin", Request(Bin));
        int id = await _bench.RegisterAsync("s", Request($"[{Bin},'string']"));
        SchemaRequest[] variants =
        [
            Request($"[{Bin},{{'type':'string','avro.java.string':'String'}}]"),
            Request("['depot.Bin','string']") with { References = [new("depot.Bin", "bin", 1)] },
        ];
        foreach (SchemaRequest variant in variants)
        {
            Assert.Equal(id, await FindAsync("s", variant));
            int added = await _bench.RegisterAsync("s", variant);
            Assert.NotEqual(id, added);
            Assert.Equal(added, await FindAsync("s", variant));
        }

        Assert.Equal(id, await FindAsync("s", Request($"[{Bin},'string']")));
    }

    [Fact]
    public async Task Of_the_attributes_on_a_use_of_an_Avro_name_only_another_logical_type_counts()
    {
        static SchemaRequest Using(string use) => Request(
            "[{'type':'fixed','name':'F','size':8,'logicalType':'decimal','precision':9,'scale':2}," +
            $"{{'type':'array','items':{use}}}]");
        static SchemaRequest Scaled(int scale) =>
            Using($"{{'type':'F','logicalType':'decimal','precision':9,'scale':{scale}}}");
        SchemaRequest java = Using("'F'"), dotnet = Request(Avro.Schema.Parse(Scaled(3).Text).ToString());

        int id = await _bench.RegisterAsync("s", Scaled(3));
        Assert.Equal(id, await FindAsync("s", java));
        await RefusedAsync(SchemaNotFound, () => FindAsync("s", Scaled(4)));
        Assert.NotEqual(id, await _bench.RegisterAsync("s", Scaled(4)));
        Assert.Equal(id, await FindAsync("s", dotnet));

        int imported = await _bench.RegisterAsync("imported", java);
        Assert.Equal(imported, await FindAsync("imported", dotnet));
        Assert.Equal(imported, await _bench.RegisterAsync("imported", Scaled(2)));
        Assert.Equal(imported, await _bench.RegisterAsync("imported", Using("{'type':'F','doc':'a','tag':1}")));
        Assert.NotEqual(imported, await _bench.RegisterAsync("imported", dotnet));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_enums_default_counts_unless_Confluent_may_have_sorted_it_away(bool isDescriptor)
    {
        await Service.SetConfigAsync(Caller, new("") { Normalize = true });
        int id = await _bench.RegisterAsync("s", Ordered("BAC"));
        Assert.Equal(id, await FindAsync("s", Ordered("BCA")));
        await RefusedAsync(SchemaNotFound, () => FindAsync("s", Ordered("CAB")));
        await RefusedAsync(SchemaNotFound, () => FindAsync("s", Ordered("ABC")));

        int imported = await _bench.RegisterAsync("imported", Ordered("ABC"));
        Assert.Equal(imported, await FindAsync("imported", Ordered("CAB")));
        int added = await _bench.RegisterAsync("imported", Ordered("CAB"));
        Assert.NotEqual(imported, added);
        Assert.Equal(added, await FindAsync("imported", Ordered("CBA")));

        SchemaRequest Ordered(string names)
        {
            string values = string.Concat(names.Select(name => $"{name} = {(int)name};"));
            string text = $"syntax = \"proto2\"; enum E {{ {values} }} message M {{ optional E e = 1; }}";
            return new(
                SchemaFormat.Protobuf, isDescriptor ? ProtobufNetParser.Parse(text).ToByteString().ToBase64() : text);
        }
    }

    [Fact]
    public async Task Only_a_config_with_policies_has_the_longer_format_and_it_survives_a_restart()
    {
        SubjectConfig policies = new("s") { ValidateFields = true, IsLenient = false };
        SubjectConfig plain = await Service.SetConfigAsync(Caller, new("s") { Normalize = true });
        Assert.Equal("01FF01FF", Convert.ToHexString(RegistryCodec.Encode(new(plain)).Value!));
        await Service.SetConfigAsync(Caller, policies);
        using var restarted = new RegistryBench(_bench.Log);
        Assert.True(await restarted.Service.GetConfigAsync(Caller, "s", defaultToGlobal: false)
            is { Normalize: true, ValidateFields: true, IsLenient: false });
    }

    [Fact]
    public async Task Reserved_fields_stay_reserved_and_unused()
    {
        static SchemaRequest Reserving(string names) =>
            Record("R") with { Metadata = $$$"""{"properties":{"confluent:reserved":"{{{names}}}"}}""" };
        await Service.SetConfigAsync(Caller, new("") { ValidateFields = true });
        await _bench.RegisterAsync("s", Reserving("a, b"));
        await _bench.RegisterAsync("s", Record("R", "c:int=0"));

        await RefusedAsync(Incompatible, () => _bench.RegisterAsync("s", Reserving("a")));
        await RefusedAsync(Incompatible, () => _bench.RegisterAsync("s", Record("R", "b:int=0")));
        await RefusedAsync(
            InvalidSchema, () => _bench.RegisterAsync("j", Request("{'properties':{'$$a':{}}}", SchemaFormat.Json)));
        await Service.SetConfigAsync(Caller, new("s") { ValidateFields = false });
        await _bench.RegisterAsync("s", Record("R", "b:int=0"));
    }

    [Theory]
    [InlineData("{}", "{'properties':{'a':{'type':'string'}}}", true)]
    [InlineData("{}", "{'properties':{'a':{'type':'string','default':''}},'required':['a']}", true)]
    [InlineData("{'properties':{'a':{}}}", "{'additionalProperties':false}", true)]
    [InlineData("{'additionalProperties':true}", "{'additionalProperties':{'type':'string'}}", true)]
    [InlineData("{}", "{'properties':{'a':{'type':'string'}},'required':['a']}", false)]
    [InlineData("{'properties':{'a':{}}}", "{'properties':{'a':{'type':'string'}}}", false)]
    [InlineData("{'additionalProperties':{'type':'null'}}", "{'properties':{'a':{'type':'string'}}}", false)]
    public async Task The_lenient_policy_lets_properties_come_and_go(string before, string after, bool passes)
    {
        await _bench.RegisterAsync("s", Request(before, SchemaFormat.Json));
        Assert.NotEmpty(await Service.CheckAsync(Caller, "s", Request(after, SchemaFormat.Json), null));
        await Service.SetConfigAsync(Caller, new("s") { IsLenient = true });
        Assert.Equal(passes, await Service.CheckAsync(Caller, "s", Request(after, SchemaFormat.Json), null) is []);
    }

    private static SchemaRequest Request(string text, SchemaFormat format = SchemaFormat.Avro) =>
        new(format, text.Replace('\'', '"'));

    private static string Pick(Random random, params string[] items) => items[random.Next(items.Length)];

    private static (SchemaRequest, SchemaRequest) AvroFile(Random random, int value)
    {
        int names = 0;
        string text = "{'type':'record','name':'depot.Load','fields':[{'name':'bin','type':BIN}," +
            $"{{'name':'w','type':'double','default':{value}{Pick(random, ".50", "e2", "")}}},{Fields(2)}]}}";
        return (
            Request(text.Replace("BIN", "'Bin'")) with { References = [new("depot.Bin", "bin", 1)] },
            Request(Avro.Schema.Parse(Request(text.Replace("BIN", Bin)).Text).ToString()));

        string Fields(int depth) => string.Join(',', Enumerable.Range(0, random.Next(1, 4)).Select(i =>
            $"{{'name':'f{i}','type':{Pick(random, Type(depth), $"['null',{Type(depth)}],'default':null")}" +
            Pick(random, "}", ",'order':'ascending'}", ",'z':1.50,'a':[]}", $",'aliases':['g{i}'],'doc':'é'}}")));

        string Name() => $"'name':'{Pick(random, "", "yard.")}N{names++}'" +
            Pick(random, "", ",'namespace':'dock'", $",'aliases':['Old{names}']", ",'doc':'named'");

        string Type(int depth) => random.Next(depth > 0 ? 7 : 4) switch
        {
            0 => Pick(random, "'depot.Bin'", "{'type':'string'}", "{'type':'long','doc':'dropped'}"),
            1 => "{'scale':2,'precision':9,'logicalType':'decimal','type':'bytes'}",
            2 => $"{{'type':'fixed',{Name()},'size':8,'logicalType':'decimal','precision':9}}",
            3 => $"{{'symbols':['A','B'],{Name()},'type':'enum','default':'B'}}",
            4 => $"{{'type':'array','name':'dropped','items':{Type(depth - 1)}}}",
            5 => $"{{'type':'map','doc':'dropped','values':{Type(depth - 1)}}}",
            _ => $"{{'type':'record',{Name()},'fields':[{Fields(depth - 1)}]}}",
        };
    }

    private static (SchemaRequest, SchemaRequest) ProtoFile(Random random, int value)
    {
        IEnumerable<string> fields = Enumerable.Range(1, random.Next(1, 5)).Select(i =>
            $"{Pick(random, "string", "repeated Span", "map<string, .yard.Span>")} f_{i} = {i} [" +
            Pick(random, "", "(secret) = true,", "deprecated = true,") + Pick(random, "(span)", "(yard.span)") +
            Pick(random, $".low = {value}];", $" = {{ unit: 'm', low: {value} }}];", $" = {{ low: {value} }}];"));
        SchemaRequest file = Request(
            $$"""
            syntax = 'proto3'; package yard; import 'google/protobuf/descriptor.proto';
            message Gate { {{string.Join('\n', fields)}} }
            message Span { uint32 low = 1; string unit = 2; }
            extend google.protobuf.FieldOptions { Span span = 51001; bool secret = 51002; }
            """,
            SchemaFormat.Protobuf);
        return (file, file with { Text = ProtobufNetParser.Parse(file.Text).ToByteString().ToBase64() });
    }

    private async Task<int> FindAsync(string subject, SchemaRequest schema) =>
        (await Service.FindAsync(Caller, subject, schema, Deleted.Exclude)).Schema.Id;
}
