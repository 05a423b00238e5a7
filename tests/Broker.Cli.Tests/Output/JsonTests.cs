using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Xunit;

namespace Broker.Cli.Tests.Output;

public sealed class JsonTests
{
    [Fact]
    public void Null_members_are_omitted_and_null_configs_are_kept() => Assert.Equal(
        """{"items":[{"text":"é<\""}],"configs":{"Key+":null,"b":"é"}}""",
        Json.Line(new JsonObject
        {
            ["absent"] = null,
            ["items"] = new JsonArray(new JsonObject { ["absent"] = (int?)null, ["text"] = "é<\"" }),
            ["configs"] = new Dictionary<string, string?> { ["Key+"] = null, ["b"] = "é" }.ToJson(),
        }));
}
