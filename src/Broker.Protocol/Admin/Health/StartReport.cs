namespace Broker.Protocol.Admin.Health;

/// <summary>What a running broker finds in the files that its next start would load.</summary>
/// <param name="Obstacles">Why it could not start again and rejoin its cluster, each with its remedy.</param>
/// <param name="Changes">The settings and files that changed since its start, and apply only after a restart.</param>
internal sealed record StartReport(IReadOnlyList<string> Obstacles, IReadOnlyList<string> Changes)
{
    /// <summary>When the first of the certificates in use, or of their CAs, expires. Null without TLS.</summary>
    public DateTimeOffset? CertificateExpiry { get; init; }

    /// <summary>Null if the host has no bundle of <c>broker deploy</c>.</summary>
    public InstalledBundle? Bundle { get; init; }
}

/// <summary>The values of a host's <c>bundle.json</c>.</summary>
internal sealed record InstalledBundle(string Deployment, int Revision, string? Digest);
