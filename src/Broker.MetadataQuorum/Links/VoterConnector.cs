using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Broker.MetadataQuorum;

/// <summary>Gives DotNext the connections that the links have opened, or fails quickly.</summary>
/// <param name="leads">Whether DotNext connects to replicate, and not to request a vote.</param>
internal sealed class VoterConnector(VoterLinks links, VoterGate gate, TimeProvider time, Func<bool> leads)
    : IConnectionFactory
{
    public async ValueTask<ConnectionContext> ConnectAsync(
        EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        VoterLink link = links.To(VoterAddress.Read(endpoint));
        link.Requested();
        for (long start = time.GetTimestamp(); ;)
        {
            cancellationToken.ThrowIfCancellationRequested();
            gate.ThrowIfSuspended();
            Task changed = link.Changed;
            if (link.TryTake() is { } stream)
            {
                stream = new OutboundStream(stream, link, links, time);
                return gate.Admit(new VoterConnection(stream, $"to {link.Voter}"));
            }

            TimeSpan waited = time.GetElapsedTime(start);
            if (link.Failure is null && waited >= links.Grace && (!leads() || links.AbandonsReplication(link, waited)))
                link.Fail("no connection is open yet");
            if (link.Failure is { } failure)
                throw new IOException($"Cannot connect to metadata voter {link.Voter}: {failure}");
            await changed.WaitAtMostAsync(links.CheckInterval, time, cancellationToken);
        }
    }
}
