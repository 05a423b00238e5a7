using static Broker.Schemas.Tests.Samples;

namespace Broker.Schemas.Tests;

public sealed class AvroSchemaTests
{
    private const string Price = "{'type':'bytes','logicalType':'decimal','precision':5,'scale':2}";

    [Theory]
    [InlineData("{'type':'array',\n  'items':'strng'}", "line 2, column 11: unknown type \"strng\". Use a primitive")]
    [InlineData("{'type':'int',}", "line 1, column 15: invalid JSON: a comma follows the last item.")]
    [InlineData("{'doc':'é', type:'int'}", "line 1, column 13: invalid JSON")]
    [InlineData("{'type':'int','type':'long'}", "the key 'type' appears twice")]
    [InlineData("{'type':'int','doc':'\\ud800'}", "surrogate without its pair")]
    [InlineData("{'type':'record','name':'R'}", "has no \"fields\"")]
    [InlineData("{'type':'enum','name':'E','symbols':['A','A']}", "has the symbol 'A' twice")]
    [InlineData("{'type':'enum','name':'E','symbols':['A'],'default':'B'}", "is not in \"symbols\"")]
    [InlineData("{'type':'fixed','name':'1x','size':1}", "not a valid name")]
    [InlineData("{'type':'fixed','name':'F','size':-1}", "needs a \"size\"")]
    [InlineData("['int',['long']]", "cannot contain a union")]
    [InlineData("['int',{'type':'int','logicalType':'date'}]", "two branches of type int")]
    [InlineData("[{'type':'fixed','name':'F','size':1},{'type':'fixed','name':'F','size':2}]", "defined twice")]
    public void An_invalid_schema_is_refused(string text, string expected) =>
        AssertRefused(() => Parse(SchemaFormat.Avro, text), expected);

    [Fact]
    public void A_default_that_does_not_fit_is_reported_and_never_used()
    {
        var schema = Parse(
            SchemaFormat.Avro, "{'type':'record','name':'R','fields':[{'name':'a','type':'int','default':'1'}]}");
        var empty = Parse(SchemaFormat.Avro, "{'type':'record','name':'R','fields':[]}");

        Assert.Contains("column 74: the default of field 'a' is not a valid int", schema.Warning);
        Assert.Single(schema.CheckCanRead(empty));
        Assert.Null(empty.Warning);
    }

    [Fact]
    public void Spellings_of_names_and_types_have_one_canonical_form() => Assert.Equal(
        Quoted("{'type':'record','name':'R','namespace':'a','fields':[{'name':'f','type':['int','R'],'default':1}]}"),
        Parse(
            SchemaFormat.Avro,
            "{'fields':[{'default':1,'type':[{'type':'int'},'a.R'],'name':'f'}],'name':'a.R','type':'record'}")
            .Canonical);

    [Fact]
    public void References_come_in_any_order()
    {
        var outer = ("a.Outer", "{'type':'record','name':'a.Outer','fields':[{'name':'e','type':'E','default':'Y'}]}");
        var inner = ("E", "{'type':'enum','name':'E','symbols':['X','Y']}");
        Assert.Equal([2], Parse(SchemaFormat.Avro, "'a.Outer'", outer, inner).Encode("{}"));
        Assert.Equal([2], Parse(SchemaFormat.Avro, "'a.Outer'", inner, outer).Encode("{}"));
        AssertRefused(() => Parse(SchemaFormat.Avro, "'a.Outer'", outer), "reference 'a.Outer', line 1, column 64");
    }

    [Theory]
    [InlineData("'long'", "'int'", null)]
    [InlineData("'bytes'", "'string'", null)]
    [InlineData("['null','double']", "['float','null']", null)]
    [InlineData("'long'", "{'type':'long','logicalType':'timestamp-millis'}", null)]
    [InlineData("'int'", "'long'", "R.f: the reader's int cannot read the writer's long")]
    [InlineData("'int'", "['null','int']", "R.f: the reader's int cannot read the writer's null")]
    [InlineData("['null','int']", "'string'", "R.f: the reader's union [null, int] has no branch")]
    [InlineData("{'type':'map','values':'int'}", "{'type':'map','values':'float'}", "R.f[]: the reader's int")]
    [InlineData(
        "{'type':'fixed','name':'F','size':1}", "{'type':'fixed','name':'F','size':2}",
        "R.f: the reader's fixed F has 1")]
    [InlineData(
        "{'type':'fixed','name':'F','size':1}", "{'type':'fixed','name':'G','size':1}",
        "R.f: the reader's fixed F cannot")]
    [InlineData("{'type':'fixed','name':'F','size':1,'aliases':['G']}", "{'type':'fixed','name':'G','size':1}", null)]
    [InlineData("{'type':'fixed','name':'a.F','size':1}", "{'type':'fixed','name':'b.F','size':1}", null)]
    [InlineData(
        "{'type':'enum','name':'E','symbols':['A']}",
        "{'type':'enum','name':'E','symbols':['A','B']}",
        "R.f: the reader's enum E lacks the writer's symbols B.")]
    [InlineData(
        "{'type':'enum','name':'E','symbols':['A'],'default':'A'}", "{'type':'enum','name':'E','symbols':['B']}", null)]
    [InlineData(
        "{'type':'bytes','logicalType':'decimal','precision':5,'scale':3}",
        Price,
        "R.f: the reader's logical type decimal(5, 3) would misread the writer's decimal(5, 2)")]
    [InlineData("'int'},{'name':'g','type':'int'", "'int'", "R.g: the reader's field has no default")]
    [InlineData("'int'},{'name':'g','type':'int','default':0", "'int'},{'name':'h','type':'int'", null)]
    [InlineData("'int'},{'name':'g','type':'int','aliases':['h']", "'int'},{'name':'h','type':'int'", null)]
    [InlineData("['null','R']", "['null','R']", null)]
    public void Compatibility_follows_schema_resolution(string reader, string writer, string? expected) =>
        AssertVerdict(WithField(reader), WithField(writer), expected);

    [Theory]
    [InlineData("'boolean'", "02", "$.f: 2 is not a valid boolean")]
    [InlineData("'int'", "8080808010", "$.f: 2147483648 is not a valid int")]
    [InlineData("'long'", "FFFFFFFFFFFFFFFFFF02", "$.f: the payload ends")]
    [InlineData("'string'", "02FF", "$.f: the string is not valid UTF-8")]
    [InlineData("'bytes'", "FEFFFFFF07", "$.f: the payload ends")]
    [InlineData("'bytes'", "01", "$.f: the payload ends")]
    [InlineData("['null','int']", "04", "$.f: 2 is not a branch")]
    [InlineData("{'type':'enum','name':'E','symbols':['A']}", "01", "$.f: -1 is not a symbol of enum E")]
    [InlineData("{'type':'array','items':'boolean'}", "0200020700", "$.f[1]: 7 is not")]
    [InlineData("{'type':'map','values':'boolean'}", "02026B0700", "$.f.k: 7 is not")]
    [InlineData("{'type':'array','items':'boolean'}", "0304000100", null)]
    [InlineData("{'type':'array','items':'boolean'}", "0306000100", "$.f: the size of a block")]
    [InlineData("'int'", "0000", "$: 1 bytes follow the value")]
    public void Validation_names_the_field(string type, string hex, string? expected) =>
        AssertFault(WithField(type).Validate(Convert.FromHexString(hex)), expected);

    [Theory]
    [InlineData("['null','string']", "{'string':'a'}", "'a'")]
    [InlineData("['null','int','string']", "'a'", "{'string':'a'}")]
    [InlineData("['null',{'type':'map','values':'int'}]", "{'map':1}", "{'map':1}")]
    [InlineData("['null',{'type':'map','values':'int'}]", "{'map':{'a':1}}", "{'a':1}")]
    [InlineData("'long'", "-9.0e3", "-9000")]
    [InlineData("'float'", "0.1", "0.1")]
    [InlineData(Price, "0.5", "0.50")]
    [InlineData(Price, "'\\u0004\\u00d2'", "12.34")]
    [InlineData("{'type':'fixed','name':'D','size':4,'logicalType':'decimal','precision':5}", "-3", "-3")]
    public void JSON_is_accepted_in_the_plain_and_the_standard_form(string type, string input, string output)
    {
        var schema = WithField(type);
        Assert.Equal(Quoted($"{{'f':{output}}}"), schema.Decode(schema.Encode($"{{'f':{input}}}")));
    }

    [Theory]
    [InlineData("'int'", "{}", "$.f: the field is missing and has no default")]
    [InlineData("'int'", "{'f':1,'g':2}", "$.g: record R has no such field. It has f.")]
    [InlineData("'int'", "{'f':2147483648}", "$.f: expected int, but found 2147483648")]
    [InlineData("'float'", "{'f':1e39}", "$.f: expected float")]
    [InlineData(Price, "{'f':0.001}", "$.f: expected a number that fits decimal(5, 2)")]
    [InlineData("['null','R']", "{'f':{'f':{'f':1}}}", "$.f.f.f: expected record R")]
    [InlineData("'int'", "{'f':", "$: invalid JSON at line 1")]
    public void JSON_that_does_not_fit_is_refused(string type, string json, string expected) =>
        AssertFault(Assert.Throws<PayloadException>(() => WithField(type).Encode(json)).Error, expected);

    [Fact]
    public void A_schema_of_only_bytes_has_no_length_prefix()
    {
        var schema = Parse(SchemaFormat.Avro, "'bytes'");
        Assert.Equal(Utf8("abc"), schema.Encode("'abc'"));
        Assert.Equal("\"abc\"", schema.Decode(Utf8("abc")));
    }

    [Fact]
    public void Bytes_without_a_prefix_are_not_promoted() => AssertVerdict(
        Parse(SchemaFormat.Avro, "'string'"), Parse(SchemaFormat.Avro, "'bytes'"), "$: a schema of only \"bytes\"");

    [Fact]
    public void A_long_string_keeps_characters_that_span_segments()
    {
        string json = Quoted($"'{Times("€", 50_000)}'");
        var schema = Parse(SchemaFormat.Avro, "'string'");
        Assert.Equal(json, schema.Decode(schema.Encode(json)));
    }

    private static ParsedSchema WithField(string type) =>
        Parse(SchemaFormat.Avro, $"{{'type':'record','name':'R','fields':[{{'name':'f','type':{type}}}]}}");
}
