using System.Diagnostics;
using Broker.Client;
using Broker.HttpApi.Errors;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Extensions;
using Broker.Server.Network.Tunnels;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.HttpApi.Pipeline;

/// <summary>The SDK client of <see cref="ApiCall.Client"/>, whose connections run as one caller.</summary>
internal sealed class CallerClient : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Bounds the metadata of deleted topics that a busy client collects.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromHours(1);

    private static readonly TimeSpan MaxIdle = TimeSpan.FromMinutes(5);

    private readonly ExtensionHost _node;
    private readonly CallContext _caller;
    private readonly long _created = Stopwatch.GetTimestamp();
    private long _lastUsed;
    private bool _isRetired;

    public CallerClient(ExtensionHost node, CallContext caller)
    {
        (_node, _caller) = (node, caller with { Cancellation = default });
        var header = new TunnelHeader(caller.Principal, caller.Address);
        BrokerRegistration self = node.Cluster.Image.Brokers[node.Cluster.Self];
        Client = BrokerClient.Create(new ClientOptions
        {
            BootstrapServers = [BrokerAddresses.OfTunnel(self)],
            ClientId = caller.ClientId,
            OperationTimeout = Timeout,
            OpenTunnel = (address, token) => node.Tunnels.OpenAsync(address, header, token),
        });
    }

    public BrokerClient Client { get; }

    public bool IsExpired =>
        _isRetired || Stopwatch.GetElapsedTime(_created) > MaxAge || Stopwatch.GetElapsedTime(_lastUsed) > MaxIdle;

    /// <summary>Null unless the failure is one that the SDK reports.</summary>
    public static ProblemException? ProblemOf(Exception failure) => failure switch
    {
        RequestException refused => KafkaErrors.Of(new(refused.Code, refused.Summary) { Cause = refused.Cause }),
        Broker.Client.UnreachableException => KafkaErrors.Of(ErrorCode.BrokerNotAvailable, failure.Message),
        _ => null,
    };

    public bool IsFor(ExtensionHost node, in CallContext caller) => ReferenceEquals(node, _node)
        && (caller.Principal, caller.Address, caller.ClientId) == (_caller.Principal, _caller.Address, _caller.ClientId)
        && caller.Principal.Roles.SequenceEqual(_caller.Principal.Roles);

    public void MarkUsed() => _lastUsed = Stopwatch.GetTimestamp();

    /// <summary>Prevents reuse, because abandoned requests may still block its connections.</summary>
    public void Retire() => _isRetired = true;

    public ValueTask DisposeAsync() => Client.DisposeAsync();
}
