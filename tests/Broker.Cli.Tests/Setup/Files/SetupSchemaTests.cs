using System.Text;
using Broker.Cli.Tests.Contracts;
using Broker.Schemas;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;
using Xunit;

namespace Broker.Cli.Tests.Setup.Files;

public sealed class SetupSchemaTests
{
    private const string Shipped = "cluster-configs/setup/setup.schema.json";

    private static readonly ParsedSchema Schema = ParsedSchema.Parse(SchemaFormat.Json, $"{SetupSchema.Create()}");

    [Fact]
    public void The_shipped_schema_is_current() => Assert.True(
        Checkout.Read(Shipped) == $"{SetupSchema.Create()}\n", $"Run: scripts/broker export --schema > {Shipped}");

    [Theory]
    [InlineData("""{"x-a":1,"topics":[{"name":"a","configs":{"retention.ms":"7d"}}]}""", true)]
    [InlineData("""{"topics":[{"name":"a","configs":{"retension.ms":1}}]}""", false)]
    [InlineData("""{"topics":[{"partitions":1}]}""", false)]
    [InlineData("""{"queues":[{"name":"a","overflow":"drop"}]}""", false)]
    [InlineData("""{"users":[{"name":"a","password":"b"}]}""", false)]
    public void The_schema_agrees_with_the_reader(string json, bool isValid)
    {
        Assert.Equal(isValid, Accepts(json));
        Assert.Equal(isValid, Record.Exception(() => SetupFile.Parse("f.json", json)) is null);
    }

    [Fact]
    public void The_manual_names_every_key() => Assert.All(
        ResourceKinds.All.SelectMany(kind => kind.Fields.Select(each => each.Name).Append(kind.Section)),
        key => Assert.Contains($"`{key}`", Checkout.Read("docs/operate/setup-files.md")));

    internal static bool Accepts(string json) => Schema.Validate(Encoding.UTF8.GetBytes(json)) is null;
}
