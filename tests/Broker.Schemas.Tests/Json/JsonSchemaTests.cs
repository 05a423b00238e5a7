using static Broker.Schemas.Tests.Samples;

namespace Broker.Schemas.Tests;

public sealed class JsonSchemaTests
{
    private const string Draft4 = "'$schema':'http://json-schema.org/draft-04/schema#'";
    private const string Draft2020 = "'$schema':'https://json-schema.org/draft/2020-12/schema'";
    private const string Closed = "'additionalProperties':false";
    private const string Cat = "{'type':'object','required':['k'],'properties':{'k':{'const':'cat'}}}";
    private const string Dog = "{'type':'object','required':['k'],'properties':{'k':{'const':'dog'}}}";

    [Theory]
    [InlineData("{'properties':{\n'a':{'type':'int'}}}", "line 2, column 13: \"int\" is not a JSON Schema type")]
    [InlineData("{'properties':{'a':{'required':true}}}", "Make it an array of property names")]
    [InlineData("{'properties':{'a':'string'}}", "is not a schema")]
    [InlineData("{'minLength':-1}", "a count of 0 or more")]
    [InlineData("{'multipleOf':0}", "a positive number")]
    [InlineData("{'anyOf':[]}", "one or more schemas")]
    [InlineData("{'pattern':'(a'}", "the pattern '(a' is not usable")]
    [InlineData("{'$ref':'#/definitions/a'}", "nothing is at")]
    [InlineData("{'$ref':'https://example.invalid/a.json'}", "schemas are never downloaded")]
    [InlineData($"{{{Draft2020},'items':[true]}}", "Use \"prefixItems\"")]
    public void An_invalid_schema_is_refused(string text, string expected) =>
        AssertRefused(() => Parse(SchemaFormat.Json, text), expected);

    [Theory]
    [InlineData("{'items':{'properties':{'a':{'type':'string'}}}}", "[{},{'a':1}]", "$[1].a: expected string, but")]
    [InlineData("{'required':['a','b']}", "{'a':1}", "$.b: the required property is missing")]
    [InlineData($"{{{Closed}}}", "{'\\u0061':1}", "$.a: the schema does not allow this property")]
    [InlineData("{'oneOf':[{'type':'null'},{'type':'object','required':['a']}]}", "{}", "$.a: the required")]
    [InlineData("{'oneOf':[{'minimum':1},{'maximum':5}]}", "3", "$: the value matches more than one of the 2")]
    [InlineData($"{{{Draft4},'minimum':1,'exclusiveMinimum':true}}", "1", "$: expected more than 1")]
    [InlineData($"{{{Draft4},'const':1}}", "2", null)]
    [InlineData("{'$ref':'#/definitions/a','type':'null','definitions':{'a':{}}}", "2", null)]
    [InlineData(
        $"{{{Draft2020},'$ref':'#a','type':'null','$defs':{{'a':{{'$anchor':'a'}}}}}}", "2", "$: expected null")]
    [InlineData("{'items':[{}],'additionalItems':false}", "[1,2]", "$[1]: the schema does not allow")]
    [InlineData("{'dependencies':{'a':['b']}}", "{'a':1}", "$.b: the required")]
    [InlineData("{'maximum':9007199254740992}", "9007199254740993", "$: expected at most")]
    [InlineData("{'multipleOf':0.01}", "19.99", null)]
    [InlineData("{'type':'integer','multipleOf':3}", "1e999999999999999999999", "$: expected a multiple of 3")]
    [InlineData("{'maxLength':2}", "'😀\\ud83d\\ude00'", null)]
    [InlineData("{'pattern':'^\\\\d$'}", "'1\\n'", "$: expected a string that matches")]
    [InlineData("{'pattern':'^\\\\d$'}", "'٣'", "$: expected a string that matches")]
    [InlineData("{'pattern':'^(?!x)[^][a[]\\\\p{L}{1,2}$'}", "'\\n[é'", null)]
    [InlineData("{'uniqueItems':true}", "[{'a':1,'b':2},{'b':2.0,'a':1}]", "$[1]: the items must be unique")]
    [InlineData("{'enum':['1',true]}", "1", "$: expected one of \"1\", true, but found 1")]
    [InlineData("{'format':'email'}", "'x'", null)]
    [InlineData("{}", "{'a':1,'a':2}", "$: invalid JSON")]
    [InlineData("{}", "{'\\ud800':1}", "$: a string has an escaped surrogate")]
    [InlineData("{}", "", "$: invalid JSON at line 1, byte 1: the text is empty")]
    public void Validation_names_the_field(string schema, string payload, string? expected) =>
        AssertFault(Parse(SchemaFormat.Json, schema).Validate(Utf8(payload)), expected);

    [Fact]
    public void A_reference_is_found_by_its_name_or_its_id()
    {
        var schema = Parse(
            SchemaFormat.Json,
            "{'$id':'https://a.invalid/x/order.json','items':[{'$ref':'n.json#/definitions/n'},{'$ref':'/s'}]}",
            ("n.json", "{'definitions':{'n':{'type':'number'}}}"),
            ("other", "{'$id':'https://a.invalid/s','type':'string'}"));
        Assert.Null(schema.Validate(Utf8("[1,'a']")));
        AssertFault(schema.Validate(Utf8("['a']")), "$[0]: expected number");
        AssertFault(schema.Validate(Utf8("[1,1]")), "$[1]: expected string");
    }

    [Fact]
    public void A_dynamic_reference_means_the_extending_schema()
    {
        var strict = Parse(
            SchemaFormat.Json,
            $"{{{Draft2020},'$dynamicAnchor':'node','$ref':'tree','unevaluatedProperties':false}}",
            ("tree", "{'$dynamicAnchor':'node','properties':{'child':{'$dynamicRef':'#node'}}}"));
        Assert.Null(strict.Validate(Utf8("{'child':{}}")));
        AssertFault(strict.Validate(Utf8("{'child':{'typo':1}}")), "$.child.typo: the schema does not allow");
    }

    [Theory]
    [InlineData("{'type':'number'}", "{'type':'integer'}", null)]
    [InlineData("{'type':'integer'}", "{'type':'number'}", "$: the writer allows number, and the reader only integer")]
    [InlineData("{'enum':[1,2]}", "{'enum':[1,3]}", "$: the reader rejects the writer's values 3.")]
    [InlineData("{'type':'string','maxLength':1}", "{'enum':['a','b']}", null)]
    [InlineData("{'exclusiveMinimum':1}", "{'minimum':1}", "$: the reader demands an exclusive minimum of 1")]
    [InlineData("{'maxLength':5}", "{'maxLength':6}", "$: the reader allows at most 5 characters")]
    [InlineData("{'multipleOf':0.1}", "{'multipleOf':0.3}", null)]
    [InlineData("{'required':['a']}", "{}", "$.a: the reader requires this property")]
    [InlineData("{'properties':{'a':{'type':'string'}}}", "{}", "$.a: the reader constrains this property, but")]
    [InlineData($"{{'properties':{{'a':{{'type':'string'}}}},{Closed}}}", $"{{{Closed}}}", null)]
    [InlineData($"{{{Closed}}}", $"{{'properties':{{'a':{{}}}},{Closed}}}", "$.a: the writer allows this property")]
    [InlineData("{}", "{'properties':{'a':{'type':'string'}}}", null)]
    [InlineData($"{{{Closed}}}", "{}", "$.*: the writer allows undeclared properties")]
    [InlineData("{'items':{'type':'null'}}", "{'items':{}}", "$[]: the writer allows boolean or")]
    [InlineData($"{{'oneOf':[{Dog},{Cat},{{'type':'null'}}]}}", $"{{'oneOf':[{Cat},{Dog}]}}", null)]
    [InlineData($"{{'oneOf':[{Cat},{{'type':'object'}}]}}", Cat, "$: a value of the writer may match several")]
    [InlineData("{'type':['null','string']}", "{'anyOf':[{'type':'null'},{'type':'string'}]}", null)]
    [InlineData("{'anyOf':[{'type':'null'},{'type':'string'}]}", "{'type':['null','string']}", null)]
    [InlineData(
        "{'properties':{'n':{'$ref':'#'},'v':{'type':'number'}}}",
        "{'properties':{'n':{'$ref':'#'},'v':{'type':'integer'}}}",
        null)]
    [InlineData(
        $"{{{Draft2020},'allOf':[{{'properties':{{'a':{{}},'b':{{'type':'null'}}}}}}],'unevaluatedProperties':false}}",
        $"{{{Draft2020},'allOf':[{{'properties':{{'a':{{}}}}}}],'unevaluatedProperties':false}}",
        null)]
    public void A_reader_must_accept_every_value_of_the_writer(string reader, string writer, string? expected) =>
        AssertVerdict(Parse(SchemaFormat.Json, reader), Parse(SchemaFormat.Json, writer), expected);

    [Fact]
    public void A_nested_class_of_Confluents_NET_serializer_can_gain_a_property()
    {
        static ParsedSchema Version(string more) => Parse(
            SchemaFormat.Json,
            $"{{{Draft4},'title':'User','type':'object',{Closed},'properties':" +
            "{'Home':{'oneOf':[{'type':'null'},{'$ref':'#/definitions/Address'}]}},'definitions':" +
            $"{{'Address':{{'type':'object',{Closed},'properties':{{'Zip':{{'type':'integer'}}{more}}}}}}}}}");
        var (first, second) = (Version(""), Version(",'City':{'type':['null','string']}"));
        AssertVerdict(second, first, null);
        AssertVerdict(first, second, "$.Home.City: the writer allows this property");
    }

    [Fact]
    public void A_union_of_a_hundred_events_can_gain_another()
    {
        static ParsedSchema Version(int events) =>
            Parse(SchemaFormat.Json, $"{{'oneOf':[{Each(events, i => Cat.Replace("cat", $"e{i}"))}]}}");
        AssertVerdict(Version(101), Version(100), null);
        AssertVerdict(Version(100), Version(101), "$: no schema under the reader's \"oneOf\" accepts");
    }

    [Fact]
    public void Conversion_removes_only_whitespace() => Assert.Equal(
        Quoted("{'a b':[1.50,'\\\\','\\' x']}"),
        Parse(SchemaFormat.Json, "{}").Decode(Utf8("{ 'a b' :\r\n[1.50, '\\\\' , '\\' x'] }")));
}
