using System.Net.Http.Headers;
using System.Text.Json.Nodes;

namespace Broker.HttpApi.Tests.Support;

public sealed record Reply(int Status, string Text, string? MediaType, HttpResponseHeaders Headers)
{
    /// <summary>The body of a successful response.</summary>
    public JsonNode Json
    {
        get
        {
            Assert.True(Status < 300, $"{Status}: {Text}");
            return JsonNode.Parse(Text.Length == 0 ? "{}" : Text)!;
        }
    }

    /// <summary>Checks that this is a complete problem document.</summary>
    public JsonNode Problem(int status, string text = "")
    {
        Assert.True(Status == status && Text.Contains(text), $"Expected {status} with '{text}', got {Status}: {Text}");
        Assert.Equal("application/problem+json", MediaType);
        Assert.DoesNotMatch(@"System\.|Broker\.HttpApi|\.NET", Text);
        JsonNode problem = JsonNode.Parse(Text)!;
        Assert.Equal(status, (int)problem["status"]!);
        Assert.All(["title", "code", "detail", "remedy"], field => Assert.NotEmpty((string)problem[field]!));
        return problem;
    }
}
