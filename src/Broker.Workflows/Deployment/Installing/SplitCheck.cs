using System.Security.Cryptography.X509Certificates;
using Broker.Model;
using Broker.Protocol.Security;

namespace Broker.Workflows.Deployment.Installing;

/// <summary>
/// Finds a skipped step of a change of the CA, by trying the bundle's certificates on the other brokers. Open
/// connections outlive a change of certificates, so the cluster would split only later, at a restart.
/// </summary>
internal static class SplitCheck
{
    /// <summary>A broker that was just installed loads its files within a second.</summary>
    private static readonly TimeSpan ReloadTime = TimeSpan.FromSeconds(1.5);

    /// <summary>Returns a warning for each broker that cannot be checked.</summary>
    /// <exception cref="UsageException">The bundle would cut this host off from a broker that it reaches.</exception>
    public static async Task<string[]> VerifyAsync(InstallPlan plan, CancellationToken token)
    {
        (string keystore, string truststore) = (plan.Installed(Bundle.Keystore), plan.Installed(Bundle.Authority));
        if (!File.Exists(keystore) || !File.Exists(truststore))
            return [];

        bool changesIssuer = IssuerOf(keystore, truststore) != IssuerOf(plan.Keystore, plan.Truststore);
        if (!changesIssuer && Bundle.TrustsAll(plan.Truststore, truststore))
            return [];

        using HostProbe before = new(keystore, truststore) { AwaitsRejection = changesIssuer };
        using HostProbe after = new(plan.Keystore, plan.Truststore) { AwaitsRejection = changesIssuer };
        var results = await Task.WhenAll(PeersOf(plan).Select(CheckAsync));
        if (results.Where(each => each.IsCutOff).Select(each => each.Host).ToArray() is [_, ..] behind)
        {
            throw new UsageException(
                $"the bundle would cut this host off from {string.Join(", ", behind)}, where a step of the change of "
                + "the CA is not installed. Install the current bundle there first. If that is refused too, run "
                + "'broker deploy prepare' with --change-ca undo, install all bundles, and take the step again.");
        }

        return
        [
            .. from result in results
               where result.Problem is not null
               select $"{result.Host} needs its current bundle too, and cannot be checked: {result.Problem}",
        ];

        async Task<(string Host, string? Problem, bool IsCutOff)> CheckAsync(HostAndPort peer)
        {
            if (await after.CheckPeerAsync(peer, isOwn: false, token) is null)
                return (peer.Host, null, false);

            await Task.Delay(ReloadTime, token);
            bool isReached = await before.CheckPeerAsync(peer, isOwn: false, token) is null;
            string? problem = await after.CheckPeerAsync(peer, isOwn: false, token);
            return (peer.Host, problem, isReached && problem is not null);
        }
    }

    private static string? IssuerOf(string keystore, string truststore)
    {
        using X509Certificate2 certificate = Bundle.CertificateOf(keystore);
        return Certificates.ChainOf(certificate, Bundle.AuthoritiesOf(truststore)).ElementAtOrDefault(1)?.Thumbprint;
    }

    private static IEnumerable<HostAndPort> PeersOf(InstallPlan plan)
    {
        List<HostAndPort> peers = [.. plan.Options.MetadataVoters.Select(voter => voter.Address)];
        foreach (string text in (plan.Stamp?.Peers ?? "").Split(','))
        {
            if (HostAndPort.TryParse(text, out HostAndPort peer))
                peers.Add(peer);
        }

        return peers.Except([plan.Options.PeerAdvertised]);
    }
}
