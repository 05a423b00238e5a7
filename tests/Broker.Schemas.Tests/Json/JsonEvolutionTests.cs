using System.Text.Json;
using Json.Schema;
using static Broker.Schemas.Tests.Samples;

namespace Broker.Schemas.Tests;

/// <summary>Random versions of random schemas, with JsonSchema.Net deciding which values each accepts.</summary>
public sealed class JsonEvolutionTests
{
    private const int Versions = 4;

    private static readonly string[] Scalars =
        ["null", "true", "false", "0", "1", "2", "3", "6", "1.5", "''", "'a'", "'ab'", "'b'", "'abc'"];

    [Fact]
    public void Data_of_one_schema_is_valid_for_every_compatible_one()
    {
        var random = new Random(1);
        string[] values = [.. Scalars.Concat(Enumerable.Range(0, 200).Select(_ => Value(random, 0))).Distinct()];
        JsonElement[] elements = [.. values.Select(value => JsonElement.Parse(Quoted(value)))];
        int compatible = 0, incompatible = 0;
        foreach (int seed in Search.Seeds(Tier.FixedSeeds(420), first: 0))
        {
            var versions = Enumerable.Range(0, Versions).Select(variant => Root(new Choices(seed, variant, 5)))
                .Distinct().Select(text => (Ours: Parse(SchemaFormat.Json, text), Accepts: Accepted(text, elements)))
                .ToList();
            foreach (var (writer, written) in versions)
            {
                AssertAll(i => (writer.Validate(Utf8(values[i])) is null) == written[i], writer.Canonical);
                foreach (var (reader, read) in versions.Where(version => version.Ours != writer))
                {
                    bool canRead = reader.CheckCanRead(writer).Count == 0;
                    (compatible, incompatible) = (compatible + (canRead ? 1 : 0), incompatible + (canRead ? 0 : 1));
                    AssertAll(i => !canRead || !written[i] || read[i], $"{reader.Canonical}\nreads {writer.Canonical}");
                }
            }

            void AssertAll(Func<int, bool> holds, string claim)
            {
                string? example = values.Where((_, i) => !holds(i)).FirstOrDefault();
                Assert.True(example is null, $"seed {seed}, value {example}: {claim}");
            }
        }

        Assert.InRange(Math.Min(compatible, incompatible), Tier.FixedSeeds(420), int.MaxValue);
    }

    private static bool[] Accepted(string text, JsonElement[] values)
    {
        var oracle = JsonSchema.FromText(Quoted(text), new BuildOptions { SchemaRegistry = new SchemaRegistry() });
        return [.. values.Select(value => oracle.Evaluate(value).IsValid)];
    }

    private static string Root(Choices choose) =>
        $"{{'$schema':'https://json-schema.org/draft/2020-12/schema','allOf':[{Schema(choose, "", 0, false)}]}}";

    private static string Schema(Choices choose, string place, int depth, bool nested)
    {
        int form = choose.Next(place + "?", 14);
        if (depth > 0 && form < 3)
        {
            return form == 0 ? "false" : form == 1 || !nested ? "true" : "{'$ref':'#'}";
        }

        var keywords = Enumerable.Range(0, depth == 0 ? 4 : 2)
            .Select(i => Keyword(choose, $"{place}/{i}", depth, nested));
        return $"{{{string.Join(',', keywords.DistinctBy(keyword => keyword.Split(':')[0]))}}}";
    }

    private static string Keyword(Choices choose, string place, int depth, bool nested)
    {
        string Same(string key) => Schema(choose, place + key, depth + 1, nested);
        string Inner(string key) => Schema(choose, place + key, depth + 1, nested: true);
        string Of(params string[] items) => choose.Pick(place + "=", items);
        string Name() => choose.Pick(place + "n", "a", "b", "ab");
        return choose.Next(place, depth < 2 ? 30 : 11) switch
        {
            0 or 1 => $"'type':{Of("'integer'", "'number'", "'string'", "'object'", "'array'", "['null','object']")}",
            2 => $"'enum':[{Of(Scalars)},{choose.Pick(place + "2", "[]", "{}", "2.5", "{'a':1}")}]",
            3 => $"'{Of("minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum")}':{choose.Next(place + "2", 3)}",
            4 => $"'{Of("minLength", "maxLength", "minItems", "maxItems")}':{choose.Next(place + "2", 3)}",
            5 =>
                $"'{Of("minProperties", "maxProperties", "minContains", "maxContains")}':{choose.Next(place + "2", 3)}",
            6 => Of("'multipleOf':2", "'multipleOf':6", "'multipleOf':0.5", "'uniqueItems':true"),
            7 => Of("'pattern':'^a'", "'pattern':'b$'", "'dependentRequired':{'a':['b']}"),
            8 or 9 => $"'required':['{Name()}']",
            10 => "'title':'t'",
            11 or 12 or 13 or 14 => $"'properties':{{'{Name()}':{Inner("p")},'c':{Inner("q")}}}",
            15 => $"'patternProperties':{{'{Of("^a", "b$")}':{Inner("p")}}}",
            16 or 17 => $"'additionalProperties':{Inner("p")}",
            18 => $"'unevaluatedProperties':{Inner("p")}",
            19 => $"'propertyNames':{Inner("p")}",
            20 => $"'items':{Inner("p")}",
            21 => $"'prefixItems':[{Inner("p")}]",
            22 => $"'contains':{Inner("p")}",
            23 => $"'unevaluatedItems':{Inner("p")}",
            24 => $"'not':{Same("p")}",
            25 => $"'if':{Same("p")},'then':{Same("q")},'else':{Same("r")}",
            26 => $"'dependentSchemas':{{'{Name()}':{Same("p")}}}",
            _ => $"'{Of("allOf", "anyOf", "oneOf")}':[{Each(2 + choose.Next(place + "2", 2), i => Same($"{i}"))}]",
        };
    }

    private static string Value(Random random, int depth) => random.Next(depth == 0 ? 3 : depth == 1 ? 8 : 0) switch
    {
        0 when depth < 2 => $"[{Each(random.Next(4), _ => Value(random, depth + 1))}]",
        1 or 2 => "{" + string.Join(',', "a b c ab x".Split(' ').Where(_ => random.Next(3) == 0)
            .Select(name => $"'{name}':{Value(random, depth + 1)}")) + "}",
        _ => random.Pick(Scalars),
    };
}
