using System.Net;
using Broker.Model;
using Broker.Server.Http;

namespace Broker.Workflows.Deployment.Installing;

/// <summary>Names the obstacle on a broken link of this host's broker. It reads nothing.</summary>
/// <param name="Advertised">This broker's peer address.</param>
/// <param name="Resolved">The addresses of its name on this host.</param>
/// <param name="Bound">The addresses of <c>peer.bind</c>.</param>
internal sealed record LinkDiagnosis(HostAndPort Advertised, IPAddress[] Resolved, IPAddress[] Bound)
{
    private const string AddName = "Add it to DNS, or to /etc/hosts on every host";

    /// <param name="reported">Why the other broker's attempts fail; null if that could not be read.</param>
    public string OfInbound(int peer, DialFailure? reported)
    {
        (string name, int port) = (Advertised.Host, Advertised.Port);
        string firewall = $"port {port} in this host's firewall";
        return $"broker {peer} cannot connect to this host: " + reported switch
        {
            DialFailure.UnknownName => $"the name {name} does not resolve there. {AddName}",
            _ when HostCheck.AreLoopback(Bound) => $"peer.bind is the loopback address {Bound[0]}. Set it to *:{port}",
            _ when HostCheck.AreLoopback(Resolved) => $"the name {name} resolves to the loopback address {Resolved[0]} "
                + $"here. Check that the other hosts have its real address in DNS or /etc/hosts, and open {firewall}",
            null when Resolved is [] => $"the name {name} does not resolve here. {AddName}, and open {firewall}",
            DialFailure.Rejected => $"its handshake with {Advertised} fails. See that broker's log, and check that "
                + $"{name} leads to this host there",
            _ => $"open {firewall}, and check that {name} leads to this host there, and not to loopback",
        };
    }

    /// <param name="probed">What a connection to that broker has found; null if nothing, or if none was tried.</param>
    public static string OfOutbound(ProbedLink link, string? probed) =>
        $"this host cannot connect to broker {link.Broker}: " + (probed ?? link.Failure switch
        {
            DialFailure.UnknownName => $"its name does not resolve here. {AddName}",
            DialFailure.Rejected => "the handshake fails. See 'journalctl -u broker'",
            _ => "open the peer port in that host's firewall. 'broker cluster health' shows its address",
        });
}
