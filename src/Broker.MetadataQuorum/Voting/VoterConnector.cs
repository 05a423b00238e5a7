using System.Net;
using Broker.Model;
using Microsoft.AspNetCore.Connections;

namespace Broker.MetadataQuorum;

/// <summary>Opens DotNext's connections to other voters over the peer channel.</summary>
internal sealed class VoterConnector(QuorumEnvironment environment, TimeSpan timeout, VoterGate gate)
    : IConnectionFactory
{
    public async ValueTask<ConnectionContext> ConnectAsync(
        EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        BrokerId voter = VoterAddress.Read(endpoint);
        if (gate.IsSuspended)
            throw new IOException("This voter is suspended.");
        using var expiry = new CancellationTokenSource(timeout, environment.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, cancellationToken);
        try
        {
            Stream stream = await environment.Channel.OpenAsync(voter, either.Token);
            return gate.Admit(new VoterConnection(new VoterStream(stream, voter, timeout, environment), $"to {voter}"));
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new IOException($"Timed out connecting to metadata voter {voter}.");
        }
    }
}
