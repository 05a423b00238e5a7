using System.Security.Cryptography;
using Broker.Protocol.Security;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Authentication;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Security.Tls;

/// <summary>
/// An endpoint's certificate and trusted CAs, reloaded on use when their files change. It compares contents, because
/// swapped symbolic links and preserved timestamps hide changes. New files are refused if they have a kind of problem
/// that the current ones do not have. Thread-safe.
/// </summary>
internal sealed partial class CertificateStore
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ExpiryNotice = TimeSpan.FromDays(14);

    private readonly Lock _gate = new();
    private readonly CertificateUse _use;
    private readonly EndpointTlsOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private volatile EndpointCertificates _current;
    private volatile string? _refusal;

    /// <summary>Loaded but refused. It is validated again, because it may become valid with time.</summary>
    private EndpointCertificates? _candidate;
    private string _fingerprint;
    private long _checkedAt;

    /// <exception cref="ConfigurationException">A file is unreadable or invalid.</exception>
    public CertificateStore(CertificateUse use, EndpointTlsOptions options, TimeProvider time, ILogger logger)
    {
        (_use, _options, _time, _logger) = (use, options, time, logger);
        (_fingerprint, _checkedAt) = (Fingerprint(), time.GetTimestamp());
        _current = Load(out string? failure) ?? throw new ConfigurationException([$"TLS on '{use.Name}': {failure}"]);
        Announce();
    }

    public EndpointCertificates Current => Refresh(CheckInterval);

    /// <summary>The problem that needs an operator, as of the last use; null if there is none. Reads no file.</summary>
    public string? Warning => _refusal is { } refusal
        ? $"TLS on '{_use.Name}' keeps its previous certificates until the broker restarts: {refusal}"
        : ExpiresSoon ? $"TLS on '{_use.Name}': {DescribeExpiry()}. Replace it." : null;

    /// <summary>Why the other side may reject the current certificates.</summary>
    public IEnumerable<(string Kind, string Text)> Problems => ProblemsOf(Current)
        .Select(problem => (problem.Kind, $"TLS on '{_use.Name}': {problem.Text}"));

    private bool ExpiresSoon => _current.Expiry - _time.GetUtcNow() < ExpiryNotice;

    /// <summary>Why the other side would reject these certificates after a restart; null if it would not.</summary>
    /// <param name="running">The port's store in the running broker; null if the port has no TLS there.</param>
    public string? ObjectionAtRestart(CertificateStore? running)
    {
        if (running is null)
            return _use.Peers is null ? null : ProblemsOf(_current).FirstOrDefault().Text;

        // The links between brokers outlive a certificate, so they do not show that an expired one is accepted.
        EndpointCertificates inUse = running.Current;
        IEnumerable<string> accepted = running.ProblemsOf(inUse).Select(problem => problem.Kind)
            .Where(kind => _use.Peers is null || kind != EndpointCertificates.Dates);
        return NewProblem(_current, inUse, [.. accepted]);
    }

    private EndpointCertificates Refresh(TimeSpan interval)
    {
        lock (_gate)
        {
            if (_time.GetElapsedTime(_checkedAt) < interval)
                return _current;

            (string previous, string? refusal) = (_fingerprint, _refusal);
            (_fingerprint, _checkedAt) = (Fingerprint(), _time.GetTimestamp());
            if (_fingerprint != previous)
                _candidate = Load(out refusal);
            if (_candidate is { } candidate && (refusal = Objection(candidate)) is null)
            {
                (_current, _candidate) = (candidate, null);
                Announce();
            }

            if (refusal is not null && refusal != _refusal)
                LogReloadFailed(_use.Name, refusal);
            _refusal = refusal;
            return _current;
        }
    }

    private EndpointCertificates? Load(out string? failure)
    {
        try
        {
            failure = null;
            var loaded = new EndpointCertificates(_options, _time.GetUtcNow());

            // Extensions are decoded on first use, which must not fail in a handshake.
            _ = ProblemsOf(loaded);
            return loaded;
        }
        catch (Exception e) when (e is IOException or CryptographicException)
        {
            failure = e is IOException ? e.Message : $"cannot load {_options.Keystore}: {e.Message}";
            return null;
        }
    }

    private string? Objection(EndpointCertificates candidate)
    {
        if (NewProblem(candidate, _current, [.. ProblemsOf(_current).Select(problem => problem.Kind)]) is { } text)
            return text;

        // Only the peer listener checks the CA. A listener that shares its keystore refuses the same certificates.
        return _use.PeerStore is { } peer && peer._options.Keystore == _options.Keystore
            && peer.Refresh(TimeSpan.Zero).Leaf.Thumbprint != candidate.Leaf.Thumbprint
            ? peer._refusal ?? "the keystore changed while it was read"
            : null;
    }

    /// <param name="accepted">The kinds of problem that the other side is known to tolerate.</param>
    private string? NewProblem(EndpointCertificates candidate, EndpointCertificates inUse, string[] accepted) =>
        ProblemsOf(candidate).Find(problem => !accepted.Contains(problem.Kind)).Text
        ?? (_use.Peers is { Subjects: [] } && candidate.Subject != inUse.Subject
            ? $"the other brokers expect the subject '{inUse.Subject}', not '{candidate.Subject}'; "
                + $"see {SecuritySettings.PeerSubjects.Key}"
            : null);

    private List<(string Kind, string Text)> ProblemsOf(EndpointCertificates certificates) =>
        [.. certificates.Problems(_use.Host, _use.Peers, _time.GetUtcNow())];

    private void Announce()
    {
        LogLevel level = ExpiresSoon ? LogLevel.Warning : LogLevel.Information;
        LogLoaded(level, _use.Name, _options.Keystore, DescribeExpiry());
        foreach ((_, string problem) in ProblemsOf(_current))
            LogUnusable(_use.Name, _options.Keystore, problem);
    }

    private string DescribeExpiry()
    {
        EndpointCertificates current = _current;
        string state = current.Expiry > _time.GetUtcNow() ? "expires" : "expired";
        string role = ReferenceEquals(current.FirstToExpire, current.Leaf) ? "certificate" : "CA certificate";
        return $"{role} '{current.FirstToExpire.Subject}' {state} at {current.Expiry:u}";
    }

    private string Fingerprint() =>
        string.Join(',', new[] { _options.Keystore, _options.KeyFile, _options.Issuers }.Select(HashOf));

    private static string HashOf(string? path)
    {
        try
        {
            return path is null ? "" : Convert.ToHexString(SHA256.HashData(Certificates.ReadBytes(path)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return "";
        }
    }

    [LoggerMessage("TLS on '{Name}' uses {Path}; {Expiry}.")]
    private partial void LogLoaded(LogLevel level, string name, string path, string expiry);

    [LoggerMessage(LogLevel.Warning, "TLS on '{Name}' uses {Path}, which the other side may reject: {Problem}.")]
    private partial void LogUnusable(string name, string path, string problem);

    [LoggerMessage(LogLevel.Warning, "TLS on '{Name}' keeps its previous certificates: {Problem}")]
    private partial void LogReloadFailed(string name, string problem);
}

/// <summary>The port that a certificate is for.</summary>
/// <param name="Host">The advertised host; null if the other side does not check it.</param>
/// <param name="Peers">Set for the peer port.</param>
/// <param name="PeerStore">For other ports, the peer port's store if it has one.</param>
internal sealed record CertificateUse(
    string Name, string? Host, PeerTlsOptions? Peers = null, CertificateStore? PeerStore = null);
