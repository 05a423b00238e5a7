using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Broker.Metadata;
using Broker.Protocol.Security;

namespace Broker.Server.Security.Sasl;

/// <summary>A successful authentication.</summary>
/// <param name="Expiry">When the credential stops being valid; null for a password.</param>
internal sealed record Login(Principal Principal, DateTimeOffset? Expiry = null)
{
    public LoginSource Source { get; init; }

    /// <summary>A token's user name, without a <see cref="PrincipalPrefix"/>.</summary>
    public string? Subject { get; init; }
}

internal enum LoginSource
{
    Token,
    StoredUser,
    BootstrapUser,
}

/// <summary>
/// Checks passwords and tokens for any protocol. A failure is an <see cref="AuthenticationException"/> whose message
/// is safe to log and to return. Callers audit. Thread-safe.
/// </summary>
internal sealed class Authenticator(
    Func<ClusterImage> image, (string User, string Password)? bootstrap, TokenValidator? tokens)
{
    public const string InvalidCredentials = "invalid user name or password";

    /// <summary>A keyed hash of each verified password, so that a repeated login skips the key derivation.</summary>
    private readonly ConditionalWeakTable<ScramCredential, byte[]> _verified = [];
    private readonly Lazy<byte[]> _cacheKey = new(() => Encoding.UTF8.GetBytes(ScramMechanism.NewNonce()));
    private readonly ConcurrentDictionary<(string User, int Mechanism), ScramCredential> _configured = [];

    /// <summary>Passwords from JAAS settings. Like the bootstrap user's, each applies until one is stored.</summary>
    public IReadOnlyDictionary<string, string>? OtherUsers { get; init; }

    /// <summary>Whether the users of other mechanisms have a <see cref="PrincipalPrefix"/>.</summary>
    public bool ReservesPrefixes { get; init; }

    /// <summary>Waits briefly for committed metadata, so that a password works everywhere once it is set.</summary>
    public Func<Task> CatchUpAsync { get; init; } = () => Task.CompletedTask;

    public static ScramCredential Derive(
        string user, ScramMechanism mechanism, int iterations, byte[] salt, byte[] saltedPassword) => new(
        user,
        mechanism.Id,
        iterations,
        Convert.ToBase64String(salt),
        Convert.ToBase64String(mechanism.StoredKey(mechanism.ClientKey(saltedPassword))),
        Convert.ToBase64String(mechanism.ServerKey(saltedPassword)));

    /// <summary>An unknown user gets a stable credential that no password matches, to hide which users exist.</summary>
    public ScramCredential CredentialOf(string user, ScramMechanism mechanism)
    {
        if (Stored(user, mechanism) is { } stored)
            return stored;

        const int Iterations = ScramMechanism.MinIterations;
        byte[] salt = SHA256.HashData(Encoding.UTF8.GetBytes($"{image().ClusterId} {mechanism} {user}"));
        if (ConfiguredPassword(user) is not { } password)
            return new ScramCredential(user, mechanism.Id, Iterations, Convert.ToBase64String(salt), "", "");

        return _configured.GetOrAdd(
            (user, mechanism.Id),
            _ => Derive(user, mechanism, Iterations, salt, mechanism.SaltPassword(password, salt, Iterations)));
    }

    public async Task<Login> CheckPasswordAsync(string user, string password)
    {
        byte[] digest = ScramMechanism.Sha256.Sign(_cacheKey.Value, password);
        if (IsVerified(PasswordCredential(user), digest))
            return LoginOf(user);

        // When many clients of one user connect at once, another may have derived the key meanwhile.
        await CatchUpAsync();
        ScramCredential credential = PasswordCredential(user);
        if (IsVerified(credential, digest))
            return LoginOf(user);

        ScramMechanism mechanism = ScramMechanism.Find(credential.Mechanism)!;
        byte[] salt = Convert.FromBase64String(credential.Salt);
        Verify(credential, mechanism.ClientKey(mechanism.SaltPassword(password, salt, credential.Iterations)));
        _verified.AddOrUpdate(credential, digest);
        return LoginOf(user);
    }

    /// <summary>The login of a user whose password was verified.</summary>
    public Login LoginOf(string user)
    {
        if (ReservesPrefixes && PrincipalPrefix.IsReserved(user))
        {
            throw new AuthenticationException(
                "principal.prefix.enable reserves this user name for another mechanism; create a user with another");
        }

        return new Login(new Principal(user))
        {
            Source = ConfiguredPassword(user) is null ? LoginSource.StoredUser : LoginSource.BootstrapUser,
        };
    }

    /// <param name="certificate">The client's TLS certificate, to which the token may be bound (RFC 8705).</param>
    public Task<Login> CheckTokenAsync(string token, X509Certificate? certificate = null) =>
        tokens?.ValidateAsync(token, certificate)
        ?? throw new AuthenticationException("this broker does not accept tokens");

    public static void Verify(ScramCredential credential, byte[] clientKey)
    {
        byte[] storedKey = ScramMechanism.Find(credential.Mechanism)!.StoredKey(clientKey);
        if (!CryptographicOperations.FixedTimeEquals(storedKey, Convert.FromBase64String(credential.StoredKey)))
            throw new AuthenticationException(InvalidCredentials);
    }

    private bool IsVerified(ScramCredential credential, byte[] digest) =>
        _verified.TryGetValue(credential, out byte[]? known) && CryptographicOperations.FixedTimeEquals(known, digest);

    private string? ConfiguredPassword(string user) => StoredMechanism(user) is not null ? null
        : bootstrap is { } first && first.User == user ? first.Password
        : OtherUsers?.GetValueOrDefault(user);

    private ScramCredential PasswordCredential(string user) =>
        CredentialOf(user, StoredMechanism(user) ?? ScramMechanism.Sha256);

    private ScramMechanism? StoredMechanism(string user) =>
        ScramMechanism.All.FirstOrDefault(mechanism => Stored(user, mechanism) is not null);

    private ScramCredential? Stored(string user, ScramMechanism mechanism) =>
        image().Access.FindCredential(user, mechanism.Id);
}
