using Xunit;

namespace Broker.Client.Analyzers.Tests;

public sealed class DefaultsAnalyzerTests
{
    private const string Services = "new Microsoft.Extensions.DependencyInjection.ServiceCollection()";

    [Theory]
    [InlineData("BrokerClient.Create(ClientOptions.For(name));", 1)]
    [InlineData("BrokerClient.Create(ClientOptions.For(name) with { ClientId = name });", 1)]
    [InlineData("BrokerClient.Create(new() { BootstrapServers = [] });", 1)]
    [InlineData($"{Services}.AddBroker(name);", 1)]
    [InlineData("BrokerClient.Create(ClientOptions.For(name) with { Defaults = \"1.4\" });", 0)]
    [InlineData("var o = ClientOptions.For(name); BrokerClient.Create(o with { Defaults = name });", 0)]
    [InlineData($"{Services}.AddBroker(new ClientOptions {{ BootstrapServers = [], Defaults = name }});", 0)]
    [InlineData("Serdes.For<string>();", 0)]
    public async Task Options_without_Defaults_are_reported(string code, int count) => Assert.Equal(
        Enumerable.Repeat("BRK0005", count),
        (await Snippet.Of(code).AnalyzeAsync(analyzer: new DefaultsAnalyzer())).Select(each => each.Id));
}
