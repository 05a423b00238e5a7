using System.Net;
using Broker.Model;
using Microsoft.AspNetCore.Connections;

namespace Broker.MetadataQuorum;

/// <summary>Opens DotNext's connections to other voters over the peer channel.</summary>
internal sealed class VoterConnector(IMetadataPeerChannel channel, VoterGate gate) : IConnectionFactory
{
    public async ValueTask<ConnectionContext> ConnectAsync(
        EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        BrokerId voter = VoterAddress.Read(endpoint);
        if (gate.IsSuspended)
            throw new IOException("This voter is suspended.");
        return gate.Admit(new VoterConnection(await channel.OpenAsync(voter, cancellationToken), $"to {voter}"));
    }
}
