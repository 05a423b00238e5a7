using System.Security.Cryptography;
using System.Text;
using Broker.Protocol.Input;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Authentication;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Security.Peers;

/// <summary>
/// The keys that brokers prove to each other: the peer secrets and, until a secret is required, one derived from the
/// bootstrap user's password. A changed secret file applies to new connections. Thread-safe.
/// </summary>
internal sealed partial class PeerKeys
{
    /// <summary>A password can be short, so each guess has to be expensive. Part of the peer protocol.</summary>
    private const int PasswordIterations = 100_000;
    private static readonly TimeSpan ReloadInterval = TimeSpan.FromSeconds(1);

    private readonly string? _file;
    private readonly byte[][] _passwordKeys = [];
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private volatile string[] _secrets;
    private volatile string? _reloadError;
    private long _loadedAt;

    /// <exception cref="ConfigurationException">A file is unreadable or invalid.</exception>
    public PeerKeys(SecurityOptions options, TimeProvider time, ILogger logger)
    {
        (_file, _time, _logger, _loadedAt) = (options.PeerSecretFile, time, logger, time.GetTimestamp());
        _secrets = _file is null ? options.PeerSecrets : Read(_file);
        if (!options.RequiresPeerSecret && BootstrapUser.Read(options) is var (user, password))
        {
            byte[] salt = Encoding.UTF8.GetBytes($"broker-peer {user}");
            _passwordKeys = [Rfc2898DeriveBytes.Pbkdf2(
                password, salt, PasswordIterations, HashAlgorithmName.SHA256, SHA256.HashSizeInBytes)];
        }
    }

    public bool IsEmpty => _secrets.Length + _passwordKeys.Length == 0;

    public static byte[] NewNonce(int length) => RandomNumberGenerator.GetBytes(length);

    public IReadOnlyList<byte[]> Current()
    {
        long loadedAt = Volatile.Read(ref _loadedAt);
        if (_file is not null && _time.GetElapsedTime(loadedAt) >= ReloadInterval)
            Reload(_file);
        return [.. _secrets.Select(secret => Encoding.UTF8.GetBytes(secret)), .. _passwordKeys];
    }

    private static string[] Read(string file)
    {
        try
        {
            return SecuritySettings.ParsePeerSecrets(SmallFile.ReadText(file))
                ?? throw new IOException($"{file} must contain {SecuritySettings.PeerSecretRule}, one per line.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException([$"{SecuritySettings.PeerSecretFile.Key}: {e.Message}"]);
        }
    }

    private void Reload(string file)
    {
        try
        {
            (_secrets, _reloadError) = (Read(file), null);
        }
        catch (ConfigurationException e)
        {
            if (e.Message != _reloadError)
                LogReloadFailed(e.Message);
            _reloadError = e.Message;
        }

        Volatile.Write(ref _loadedAt, _time.GetTimestamp());
    }

    [LoggerMessage(LogLevel.Warning, "Keeping the previous peer secrets. {Reason}")]
    private partial void LogReloadFailed(string reason);
}
