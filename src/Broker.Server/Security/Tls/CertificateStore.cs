using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Broker.Protocol.Security;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Authentication;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Security.Tls;

/// <summary>
/// An endpoint's certificate and trusted CAs, reloaded on use when their files change. It compares contents, because
/// swapped symbolic links and preserved timestamps hide changes. Thread-safe.
/// </summary>
internal sealed partial class CertificateStore
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ExpiryNotice = TimeSpan.FromDays(14);

    private readonly Lock _gate = new();
    private readonly string _name;
    private readonly EndpointTlsOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private (SslStreamCertificateContext Identity, X509ChainPolicy Trust) _current;
    private string _fingerprint;
    private long _checkedAt;

    /// <exception cref="ConfigurationException">A file is unreadable or invalid.</exception>
    public CertificateStore(string name, EndpointTlsOptions options, TimeProvider time, ILogger logger)
    {
        (_name, _options, _time, _logger) = (name, options, time, logger);
        (_fingerprint, _checkedAt) = (Fingerprint(), time.GetTimestamp());
        if (Load() is { } problem)
            throw new ConfigurationException([$"TLS on '{name}': {problem}"]);
    }

    public (SslStreamCertificateContext Identity, X509ChainPolicy Trust) Current
    {
        get
        {
            lock (_gate)
            {
                if (_time.GetElapsedTime(_checkedAt) < CheckInterval)
                    return _current;

                string previous = _fingerprint;
                (_fingerprint, _checkedAt) = (Fingerprint(), _time.GetTimestamp());
                if (_fingerprint != previous && Load() is { } problem)
                    LogReloadFailed(_name, problem);
                return _current;
            }
        }
    }

    /// <summary>When the certificate or the first of its intermediate certificates expires.</summary>
    public DateTimeOffset Expiry => ExpiryOf(Current.Identity);

    private static DateTimeOffset ExpiryOf(SslStreamCertificateContext identity) => identity.IntermediateCertificates
        .Append(identity.TargetCertificate).Min(certificate => certificate.NotAfter.ToUniversalTime());

    private string? Load()
    {
        try
        {
            _current = (
                Certificates.LoadIdentity(_options.Keystore, _options.KeyFile, _options.KeyPassword),
                Certificates.LoadTrust(_options.Truststore, _options.TruststorePassword));
        }
        catch (IOException e)
        {
            return e.Message;
        }

        DateTimeOffset expiry = ExpiryOf(_current.Identity);
        TimeSpan left = expiry - _time.GetUtcNow();
        LogLevel level = left < ExpiryNotice ? LogLevel.Warning : LogLevel.Information;
        LogLoaded(level, _name, _options.Keystore, left > TimeSpan.Zero ? "expires" : "expired", expiry);
        return null;
    }

    private string Fingerprint()
    {
        try
        {
            return string.Concat(new[] { _options.Keystore, _options.KeyFile, _options.Truststore }.OfType<string>()
                .Select(path => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return "";
        }
    }

    [LoggerMessage("TLS on '{Name}' uses the certificate in {Path}, which {State} at {Expiry:u}.")]
    private partial void LogLoaded(LogLevel level, string name, string path, string state, DateTimeOffset expiry);

    [LoggerMessage(LogLevel.Warning, "TLS on '{Name}' keeps its previous certificates: {Problem}")]
    private partial void LogReloadFailed(string name, string problem);
}
