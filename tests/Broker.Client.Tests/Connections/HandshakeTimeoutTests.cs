using Broker.Client.Connections;
using Broker.Client.Security;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Client.Tests.Connections;

/// <summary>A login in which every step takes 4 s of the default <c>ConnectTimeout</c> of 5 s.</summary>
public sealed class HandshakeTimeoutTests : IAsyncDisposable
{
    private static readonly string[] Steps = ["ApiVersions", "SaslHandshake", "access token", "SaslAuthenticate"];

    private readonly ScriptedBroker _broker = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly List<string> _reached = [];
    private string? _lateStep;

    public HandshakeTimeoutTests()
    {
        _broker.On<ApiVersionsRequest>(ApiKey.ApiVersions, _ => Step("ApiVersions", Versions()));
        _broker.On<SaslHandshakeRequest>(ApiKey.SaslHandshake, _ => Step("SaslHandshake", new SaslHandshakeResponse()));
        _broker.On<SaslAuthenticateRequest>(
            ApiKey.SaslAuthenticate, _ => Step("SaslAuthenticate", new SaslAuthenticateResponse()));
    }

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    [Fact]
    public async Task A_slow_handshake_succeeds_while_each_step_is_within_the_timeout()
    {
        await using BrokerConnection connection = await OpenAsync();

        Assert.False(connection.IsBroken);
        Assert.Equal(Steps, _reached);
    }

    [Theory]
    [InlineData("ApiVersions", "no response within 5 s")]
    [InlineData("SaslHandshake", "no response within 5 s")]
    [InlineData("access token", "cannot get an access token")]
    [InlineData("SaslAuthenticate", "no response within 5 s")]
    public async Task A_step_that_exceeds_the_timeout_ends_the_attempt(string step, string cause)
    {
        _lateStep = step;

        UnreachableException failure = await Assert.ThrowsAsync<UnreachableException>(OpenAsync);

        Assert.Contains(cause, failure.Message, StringComparison.Ordinal);
        Assert.Equal(step, _reached[^1]);
    }

    private static ApiVersionsResponse Versions()
    {
        ApiVersionsResponse response = new();
        foreach (ApiKey api in new[] { ApiKey.SaslHandshake, ApiKey.SaslAuthenticate })
        {
            ApiVersionsResponse.ApiVersion served = response.ApiKeys.Add();
            (served.ApiKey, served.MaxVersion) = ((short)api, 1);
        }

        return response;
    }

    private Task<BrokerConnection> OpenAsync()
    {
        ClientOptions options = new()
        {
            BootstrapServers = [_broker.Address],
            Clock = _clock,
            Sasl = new()
            {
                Mechanism = SaslMechanism.OAuthBearer,
                TokenProvider = _ => Step("access token", Task.FromResult("token"))
                    ?? new TaskCompletionSource<string>().Task,
            },
        };
        return BrokerConnection.OpenAsync(_broker.Address, options, new(), TestContext.Current.CancellationToken);
    }

    /// <summary>Returns null for the late step, which never completes.</summary>
    private T? Step<T>(string name, T result)
        where T : class
    {
        _reached.Add(name);
        _clock.Advance(TimeSpan.FromSeconds(name == _lateStep ? 5 : 4));
        return name == _lateStep ? null : result;
    }
}
