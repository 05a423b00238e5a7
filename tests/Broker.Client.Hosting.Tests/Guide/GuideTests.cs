using System.ComponentModel;
using System.Text.RegularExpressions;
using Broker.Testing;
using Xunit;

namespace Broker.Client.Hosting.Tests.Guide;

public sealed class GuideTests
{
    [Theory]
    [InlineData("sdk-hosting.md", "HostingGuideTests.cs", typeof(HandlerOptions))]
    [InlineData("sdk-hosting.md", "HostingGuideTests.cs", typeof(CircuitBreakerOptions))]
    [InlineData("sdk-testing.md", "TestingGuideTests.cs", typeof(TestClusterOptions))]
    [InlineData("sdk-testing.md", "TestingGuideTests.cs", typeof(FaultScheduleOptions))]
    [InlineData("queues.md", "QueueGuideTests.cs", typeof(QueueConsumerOptions))]
    [InlineData("queues.md", "QueueGuideTests.cs", typeof(QueueHandlerOptions))]
    [InlineData("sdk-hosting.md", "HostingGuideTests.cs", typeof(DeclarationOptions))]
    [InlineData("sdk-requests.md", "RequestGuideTests.cs", typeof(object))]
    [InlineData("sdk-service.md", "ServiceGuideTests.cs", typeof(BrokerError))]
    [InlineData("container.md", "TestcontainersRecipe.cs", typeof(object))]
    [InlineData(
        "sdk-frameworks.md", "MassTransitTests.cs WolverineTests.cs EasyNetQTests.cs ConfluentKafkaTests.cs",
        typeof(object))]
    public void A_page_shows_its_compiled_snippets_and_names_every_option(string page, string sources, Type options)
    {
        IEnumerable<string> compiled = sources.Split(' ')
            .SelectMany(source => Find(source, "( *)// <snippet>\n(.*?) *// </snippet>"))
            .Select(match => Regex.Replace(match.Groups[2].Value, $"(?m)^{match.Groups[1].Value}", ""));
        IEnumerable<string> named = Find(page, @"`(\w+)`").Select(match => match.Groups[1].Value);

        Assert.NotEmpty(compiled);
        Assert.Equal(compiled, Blocks(page, "csharp"));
        Assert.Empty(options.GetProperties()
            .Where(option => !option.IsDefined(typeof(EditorBrowsableAttribute), inherit: false))
            .Select(option => option.Name).Except(named));
    }

    internal static IEnumerable<string> Blocks(string page, string language) =>
        Find(page, $"```{language}\n(.*?)```").Select(match => match.Groups[1].Value);

    private static MatchCollection Find(string resource, string pattern)
    {
        using StreamReader reader = new(typeof(GuideTests).Assembly.GetManifestResourceStream(resource)!);
        return Regex.Matches(reader.ReadToEnd(), pattern, RegexOptions.Singleline);
    }
}
