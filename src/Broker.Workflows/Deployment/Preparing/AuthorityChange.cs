using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Broker.Protocol.Input;
using Broker.Protocol.Security;
using Broker.Server.Security.Tls;

namespace Broker.Workflows.Deployment.Preparing;

/// <summary>The steps of a change of the CA, in order, and the way back.</summary>
internal enum AuthorityStep
{
    /// <summary>The new CA is trusted beside the old one, which still issues the certificates.</summary>
    Trust,

    /// <summary>Both CAs are trusted, and the new one issues the certificates.</summary>
    Issue,

    /// <summary>The old CA is no longer trusted.</summary>
    Finish,

    /// <summary>Takes the last step back.</summary>
    Undo,
}

/// <summary>
/// Changes the CA in a cluster's directory. <c>ca.crt</c> has every trusted CA, and begins with the one that issues.
/// The incoming CA waits in <c>new-ca</c>, and the outgoing one is kept in <c>old-ca</c>. The last step is derived from
/// these certificates, and each step writes <c>ca.crt</c> last, so repeating an interrupted step completes it.
/// </summary>
internal sealed class AuthorityChange(string directory)
{
    public string NewDirectory => Path.Combine(directory, "new-ca");

    public string OldDirectory => Path.Combine(directory, "old-ca");

    /// <summary>The CA that issues certificates.</summary>
    public X509Certificate2 Issuer => Trusted[0];

    /// <summary>The CA that waits in <see cref="NewDirectory"/>; null if there is none.</summary>
    public X509Certificate2? Incoming => Read(NewDirectory).FirstOrDefault();

    /// <summary>Null if no change has begun.</summary>
    public AuthorityStep? LastStep => Read(OldDirectory) switch
    {
        [] => null,
        [var old, ..] when Bundle.AreSame(old, Issuer) => AuthorityStep.Trust,
        _ => Trusted.Length > WithoutOld.Length ? AuthorityStep.Issue : AuthorityStep.Finish,
    };

    /// <summary>The CAs that stay trusted at the end of the change, including those that the operator added.</summary>
    public X509Certificate2[] WithoutOld => Without(Trusted, Without(ChainIn(OldDirectory), ChainIn(directory)));

    private X509Certificate2[] Trusted => Read(directory);

    private bool IsIncoming => Incoming is { } next && !Bundle.AreSame(next, Issuer);

    /// <summary>The CAs that the first step added.</summary>
    private X509Certificate2[] Additions => Without(Trusted, Read(OldDirectory));

    /// <summary>Whether the certificate is from the CA that issues now.</summary>
    public bool HasIssued(X509Certificate2 certificate) => Certificates.ChainOf(certificate, [Issuer]).Length > 1;

    /// <summary>Checks that a step can follow the last one. Returns whether it changes the issuing CA.</summary>
    /// <exception cref="UsageException">It cannot.</exception>
    public bool Validate(AuthorityStep step, TimeSpan validity)
    {
        switch (step, LastStep)
        {
            case (AuthorityStep.Trust, AuthorityStep.Issue) when IsIncoming:
                throw new UsageException("the last change of the CA is not complete. Run --change-ca finish first.");
            case (AuthorityStep.Trust, _) when CertificateAuthority.Exists(NewDirectory):
                Verify(NewDirectory, validity);
                return false;
            case (AuthorityStep.Issue, AuthorityStep.Trust) when Incoming is { } next && Has(Trusted, next):
                Verify(NewDirectory, validity);
                return true;
            case (AuthorityStep.Issue, AuthorityStep.Finish) when !IsIncoming:
                return false;
            case (AuthorityStep.Issue, not AuthorityStep.Issue) or (AuthorityStep.Finish, null):
                throw new UsageException("the cluster does not trust the new CA yet. Run --change-ca trust first.");
            case (AuthorityStep.Finish, AuthorityStep.Trust):
                throw new UsageException("the hosts' certificates are from the old CA. Run --change-ca issue first.");
            case (AuthorityStep.Finish, _):
                VerifyClients();
                return false;
            case (AuthorityStep.Undo, null):
                throw new UsageException("there is no change of the CA to undo");
            case (AuthorityStep.Undo, not AuthorityStep.Trust) when Without(Read(OldDirectory), Trusted) is []:
                if (!File.Exists(KeyIn(OldDirectory)))
                    throw new UsageException($"{KeyIn(OldDirectory)} is needed to go back. Restore it.");
                new CertificateAuthority(OldDirectory, TimeProvider.System).Verify(validity);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Takes a step that <see cref="Validate"/> has accepted.</summary>
    public void Apply(AuthorityStep step)
    {
        switch (step, LastStep)
        {
            case (AuthorityStep.Trust, not AuthorityStep.Issue):
                TrustIncoming();
                break;
            case (AuthorityStep.Issue, AuthorityStep.Trust):
                Switch(to: NewDirectory, keptIn: OldDirectory);
                break;
            case (AuthorityStep.Finish, AuthorityStep.Issue):
                Write(directory, WithoutOld);
                break;
            case (AuthorityStep.Undo, AuthorityStep.Trust):
                Write(directory, Without(Trusted, Additions));
                Delete(OldDirectory);
                break;
            case (AuthorityStep.Undo, _) when Without(Read(OldDirectory), Trusted) is [_, ..] dropped:
                Write(directory, [.. Trusted, .. dropped]);
                break;
            case (AuthorityStep.Undo, _):
                Write(NewDirectory, ChainIn(directory));
                Switch(to: OldDirectory, keptIn: NewDirectory);
                break;
        }

        // The CA has moved into place, so the next change starts with another one.
        if (Incoming is not null && !IsIncoming
            && AtomicFile.AreEqual(AtomicFile.Read(KeyIn(NewDirectory)), AtomicFile.Read(KeyIn(directory))))
        {
            Delete(NewDirectory);
        }
    }

    private static string KeyIn(string folder) => Path.Combine(folder, Bundle.AuthorityKey);

    private static X509Certificate2[] Read(string folder) =>
        Path.Combine(folder, Bundle.Authority) is var file && File.Exists(file) ? Bundle.AuthoritiesOf(file) : [];

    private static X509Certificate2[] ChainIn(string folder) =>
        Read(folder) is [var first, ..] all ? Certificates.ChainOf(first, all) : [];

    private static bool Has(X509Certificate2[] all, X509Certificate2 one) => all.Any(each => Bundle.AreSame(each, one));

    private static X509Certificate2[] Without(X509Certificate2[] all, X509Certificate2[] others) =>
        [.. all.Where(each => !Has(others, each))];

    private static void Write(string folder, X509Certificate2[] certificates)
    {
        IEnumerable<string> blocks =
            certificates.DistinctBy(each => each.Thumbprint).Select(each => each.ExportCertificatePem() + "\n");
        AtomicFile.CreatePrivateDirectory(folder);
        AtomicFile.Write(Path.Combine(folder, Bundle.Authority), Encoding.ASCII.GetBytes(string.Concat(blocks)));
    }

    private static void Delete(string folder)
    {
        if (!Directory.Exists(folder))
            return;
        File.Delete(KeyIn(folder));
        File.Delete(Path.Combine(folder, Bundle.Authority));
        if (Directory.GetFileSystemEntries(folder).Length == 0)
            Directory.Delete(folder);
    }

    private static void Verify(string folder, TimeSpan validity)
    {
        try
        {
            new CertificateAuthority(folder, TimeProvider.System).Verify(validity);
        }
        catch (CryptographicException e)
        {
            throw new UsageException($"cannot use the CA in {folder}: {e.Message} Its ca.crt must begin with the "
                + "certificate that belongs to ca.key, and both must be unencrypted PEM.");
        }

        Bundle.RequireRoot(Path.Combine(folder, Bundle.Authority));
    }

    private void VerifyClients()
    {
        X509Certificate2[] remaining = WithoutOld;
        foreach (string keystore in Directory.GetFiles(directory, "client-*.pem").Order(StringComparer.Ordinal))
        {
            X509Certificate2 client = Bundle.CertificateOf(keystore);
            if (Certificates.IsCurrent(client, DateTime.UtcNow) && Certificates.ChainOf(client, remaining).Length == 1)
            {
                throw new UsageException($"{keystore} is from the old CA, so its client would be locked out. Give it a "
                    + "new one from 'broker tls create --renew --client NAME', or delete the file if it is unused.");
            }
        }
    }

    private void TrustIncoming()
    {
        AtomicFile.CreatePrivateDirectory(NewDirectory);
        _ = new CertificateAuthority(NewDirectory, TimeProvider.System);
        if (!IsIncoming)
            return;

        if (LastStep != AuthorityStep.Trust)
        {
            Delete(OldDirectory);
            Write(OldDirectory, Trusted);
        }

        // A CA that an earlier run added, and that the operator has since replaced, has issued nothing.
        X509Certificate2[] kept = Has(Trusted, Incoming!) ? Trusted : Without(Trusted, Additions);
        Write(directory, [.. kept, .. Read(NewDirectory)]);
    }

    /// <summary>Lets the CA of one folder issue, and keeps the key of the current one in another.</summary>
    private void Switch(string to, string keptIn)
    {
        byte[] key = SmallFile.ReadBytes(KeyIn(to));
        if (AtomicFile.Read(KeyIn(directory)) is { } current && !AtomicFile.AreEqual(current, key))
            AtomicFile.Write(KeyIn(keptIn), current);
        AtomicFile.Write(KeyIn(directory), key);
        Write(directory, [.. Read(to), .. Trusted]);
    }
}
