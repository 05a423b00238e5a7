using Google.Protobuf;
using Google.Protobuf.Reflection;
using static Broker.Schemas.Tests.Samples;

namespace Broker.Schemas.Tests;

/// <summary>Each pair has the match that it needs to be one schema, or null if it never is.</summary>
public sealed class IdentityTests
{
    private const string Side = "{'type':'enum','name':'d.Side','symbols':['N','S']}";

    private const string Marks = """
        syntax = 'proto3'; package yard;
        import 'google/protobuf/descriptor.proto'; import 'google/protobuf/any.proto';
        enum Kind { PLAIN = 0; ODD = 1; }
        message Span {
          uint32 low = 1; float high = 2; repeated Kind kinds = 3; map<string, bool> flags = 4; Span inner = 5;
          google.protobuf.Any any = 6;
        }
        extend google.protobuf.FieldOptions {
          bool secret = 1000; Span span = 1001; repeated int32 tags = 1002;
          bool lint = 1003 [retention = RETENTION_SOURCE];
        }
        """;

    [Theory]
    [InlineData("{'type':'map','name':'W','doc':'','values':'int'}", "{'type':'map','values':'int'}", SchemaMatch.None)]
    [InlineData("{'type':'int','a':1.0,'b':2}", "{'b':2,'type':'int','a':1}", SchemaMatch.None)]
    [InlineData("'double','default':'2.50','order':'ascending'", "'double','default':2.5,'doc':null", SchemaMatch.None)]
    [InlineData("'string'", "{'type':'string','avro.java.string':'String'}", SchemaMatch.Generated)]
    [InlineData("'int','order':'ignore'", "'int'", SchemaMatch.Generated)]
    [InlineData("'long','default':9007199254740993", "'long','default':9007199254740992", null)]
    [InlineData("'string','default':''", "'string'", null)]
    [InlineData("'int','doc':'a'", "'int','doc':'b'", null)]
    [InlineData("['int','null']", "['null','int']", null)]
    [InlineData("'int'", "{'type':'int','logicalType':'date'}", null)]
    internal void Avro_fields(string first, string second, SchemaMatch? needed) => AssertMatch(
        Parse(SchemaFormat.Avro, Record("R", first)), Parse(SchemaFormat.Avro, Record("R", second)), needed);

    [Fact]
    public void Avro_references_may_share_a_type_and_equal_their_inlined_text()
    {
        static ParsedSchema Events(string side) =>
            Parse(SchemaFormat.Avro, "['d.In','e.Out']", ("a", Record("d.In", Side)), ("b", Record("e.Out", side)));
        var inlined = Parse(SchemaFormat.Avro, $"[{Record("d.In", Side)},{Record("e.Out", "'d.Side'")}]");

        AssertMatch(Events(Side), inlined, SchemaMatch.None);
        Assert.Equal(inlined.Canonical, Events(Side).Resolve());
        Assert.Equal([2, 2], Events(Side).Encode("{'e.Out':{'f':'S'}}"));
        AssertRefused(() => Events(Side.Replace("'N'", "'W'")), "d.Side has another definition in the reference 'a'");
    }

    [Fact]
    public void A_long_chain_of_references_has_an_identity_but_is_not_inlined()
    {
        var chain = Enumerable.Range(0, 2_000).Select(i => ($"{i}", Record($"R{i}", i == 0 ? "'int'" : $"'R{i - 1}'")));
        var schema = Parse(SchemaFormat.Avro, "'R1999'", [.. chain]);
        Assert.NotEqual(default, schema.IdentityOf(SchemaMatch.None));
        AssertRefused(schema.Resolve, "nested more than 128");
    }

    [Theory]
    [InlineData("(secret) = true", "C03E01", SchemaMatch.None)]
    [InlineData("(tags) = 1, (.yard.secret) = false, (tags) = 0x2", "C03E00 D23E020102", SchemaMatch.None)]
    [InlineData("(span).high = 0.1, (span).low = 1", "CA3E07 0801 15CDCCCC3D", SchemaMatch.None)]
    [InlineData("(span) = { high: .1f; low: 01 }", "CA3E02 0801 CA3E05 15CDCCCC3D", SchemaMatch.None)]
    [InlineData("(span) = { low: 0, kinds: [1, PLAIN] inner <> }", "CA3E06 1A020100 2A00", SchemaMatch.None)]
    [InlineData("(span) = { flags: [{key: 'a'}, {value: t}] }", "CA3E09 22021001 22030A0161", SchemaMatch.None)]
    [InlineData(
        "(span).any = { [a/yard.Span] { low: 1 } }", "CA3E13 3211 0A0B612F796172642E5370616E 12020801",
        SchemaMatch.None)]
    [InlineData("(tags) = [1, 2]", "D23E020102", SchemaMatch.None)]
    [InlineData("(lint) = true", "", SchemaMatch.Generated)]
    [InlineData("(secret) = false", "", null)]
    [InlineData("(undefined) = 1", "", null)]
    [InlineData("(span) = { : }", "", null)]
    [InlineData("(span).low = 2", "CA3E02 0801", null)]
    [InlineData("(tags) = 2, (tags) = 1", "D23E020102", null)]
    internal void Protobuf_options_and_their_encoding(string options, string hex, SchemaMatch? needed)
    {
        var file = Gate($"string code = 1 [{options}];");
        var descriptor = FileDescriptorProto.Parser.ParseFrom(ByteString.FromBase64(file.ToBase64Descriptor()));
        descriptor.MessageType[0].Field[0].Options =
            FieldOptions.Parser.ParseFrom(Convert.FromHexString(hex.Replace(" ", "")));
        AssertMatch(file, Parse(SchemaFormat.Protobuf, descriptor.ToByteString().ToBase64(), ("m", Marks)), needed);
    }

    [Theory]
    [InlineData("oneof o { bool a = 1; } bool b = 2;", "bool b = 2; oneof o { bool a = 1; }", SchemaMatch.None)]
    [InlineData(
        "map<bool, Span> m = 1; message N {}",
        "repeated .yard.Gate.MEntry m = 1; message N {} " +
        "message MEntry { option map_entry = true; bool key = 1; .yard.Span value = 2; }",
        SchemaMatch.None)]
    [InlineData("Span s = 1 [lazy = true];", "Span s = 1;", SchemaMatch.Generated)]
    [InlineData("reserved 3, 1 to 2;", "reserved 1 to 3;", SchemaMatch.None)]
    [InlineData("bool a = 1; bool b = 2;", "bool b = 2; bool a = 1;", SchemaMatch.Normalized)]
    [InlineData("message A {} message B {}", "message B {} message A {}", null)]
    [InlineData("optional bool a = 1;", "bool a = 1;", null)]
    internal void Protobuf_layouts(string first, string second, SchemaMatch? needed) =>
        AssertMatch(Gate(first), Gate(second), needed);

    [Fact]
    public void The_content_of_references_counts()
    {
        static ParsedSchema Json(string other) => Parse(SchemaFormat.Json, "{'$ref':'a'}", ("a", other));
        AssertMatch(Gate(""), Gate("", Marks + "message Added {}"), null);
        AssertMatch(Json("true"), Json("false"), null);
    }

    [Theory]
    [InlineData("{'minimum':1.50}", "{'minimum':15e-1}", SchemaMatch.None)]
    [InlineData("{'a':1,'b':2}", "{'b':2,'a':1}", SchemaMatch.Normalized)]
    [InlineData("{'const':1}", "{'const':'1'}", null)]
    internal void JSON_schemas(string first, string second, SchemaMatch? needed) =>
        AssertMatch(Parse(SchemaFormat.Json, first), Parse(SchemaFormat.Json, second), needed);

    private static void AssertMatch(ParsedSchema first, ParsedSchema second, SchemaMatch? needed) => Assert.All(
        Enumerable.Range(0, 4).Select(flags => (SchemaMatch)flags),
        match => Assert.Equal(
            needed is { } flag && match.HasFlag(flag), first.IdentityOf(match) == second.IdentityOf(match)));

    private static string Record(string name, string type) =>
        $"{{'type':'record','name':'{name}','fields':[{{'name':'f','type':{type}}}]}}";

    private static ProtobufSchema Gate(string body, string marks = Marks) => (ProtobufSchema)Parse(
        SchemaFormat.Protobuf, $"syntax='proto3'; package yard; import 'm'; message Gate {{ {body} }}", ("m", marks));
}
