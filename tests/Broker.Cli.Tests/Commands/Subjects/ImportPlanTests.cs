using Broker.Cli.Commands.Subjects;
using Broker.Client.SchemaRegistry;
using Broker.Workflows.Migration.Schemas;
using Xunit;

namespace Broker.Cli.Tests.Commands.Subjects;

public sealed class ImportPlanTests
{
    [Fact]
    public void Another_layout_of_the_same_schema_is_no_conflict()
    {
        ImportPlan plan = new(
            Registry(Version("a", 1, """{ "type": "array", "items": "int" }""")),
            Registry(Version("a", 1, """{"items":"int","type":"array"}""") with { IsDeleted = true }));

        Assert.Empty(plan.Conflicts);
        Assert.Equal((1, false), (plan.Present, plan.HasChanges));
    }

    [Fact]
    public void Every_conflict_is_reported()
    {
        StoredVersion ruled = Version("d", 4);
        SchemaDefinition orphan = new(SchemaType.Avro, "\"X\"") { References = [new("X", "x", 1)] };
        RegistrySnapshot source = Registry(
            Version("a", 1), Version("b", 2, "\"strng\""), Version(":.test:c", 3),
            ruled with { Entry = ruled.Entry with { RuleSet = """{"domainRules":[{}]}""" } },
            new(new("e", 1, 5, orphan), IsDeleted: false), Version("f", 6));
        RegistrySnapshot target = Registry(Version("a", 9)) with
        {
            Modes = new Dictionary<string, RegistryMode> { ["f"] = RegistryMode.ReadOnly },
        };

        List<string> conflicts = new ImportPlan(source, target).Conflicts;

        string[] causes = ["context", "id 9 in the target", "strng", "rule set", "refers to x", "its own mode"];
        Assert.Equal(causes.Length, conflicts.Count);
        Assert.All(causes.Zip(conflicts), each => Assert.Contains(each.First, each.Second));
    }

    [Fact]
    public void Only_what_depends_on_a_conflict_is_left_out()
    {
        SchemaDefinition user = new(SchemaType.Avro, "\"int\"") { References = [new("X", "b", 1)] };
        RegistrySnapshot source = Registry(Version("a", 1), Version("b", 2), new(new("c", 1, 9, user), false)) with
        {
            Settings = new Dictionary<(string?, string), string>
            {
                [(null, "validateFields")] = "false",
                [("a", "normalize")] = "true",
                [("a", "compatibilityGroup")] = "major",
                [(":.test:a", "normalize")] = "true",
            },
        };

        ImportPlan plan = new(source, Registry(Version("b", 3)));

        Assert.Equal(["import a version 1, id 1", "set normalize of a to true"], plan.Changes);
        Assert.Contains("refers to b version 1, which cannot be imported", plan.Conflicts[1]);
        Assert.Contains("compatibilityGroup=major is not supported", Assert.Single(plan.Warnings));
        Assert.Equal(2_000_000, plan.IdToReserve);
    }

    private static StoredVersion Version(string subject, int id, string text = "\"int\"") =>
        new(new(subject, 1, id, new(SchemaType.Avro, text)), IsDeleted: false);

    private static RegistrySnapshot Registry(params StoredVersion[] versions) =>
        new(versions.ToDictionary(version => version.Key));
}
