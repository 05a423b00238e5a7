using System.Diagnostics;
using System.Net.Security;
using Broker.Protocol.Security;
using Xunit;

namespace Broker.Server.Tests.Security.Tls;

/// <summary>Keystores and truststores as OpenSSL and other tools write them. Each command writes "store".</summary>
public sealed class CertificateFormTests : IDisposable
{
    private const string Sign =
        "openssl req -config /dev/null -x509 -subj /CN=leaf -CA mid -CAkey mid -nodes -keyout k -out c -newkey";

    private const string Export = "openssl pkcs12 -export -in all -passout pass:secret";
    private const string Bundle = "openssl crl2pkcs7 -nocrl -certfile chain";
    private const string Separate = "cp chain store; openssl";

    private readonly TestCertificates _files = new();

    public CertificateFormTests()
    {
        _files.Write("root", _files.Root);
        _files.Write("mid", _files.Intermediate);
        _files.Write("all", TestCertificates.Issue("CN=leaf", _files.Intermediate), _files.Intermediate);
    }

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("cp all store")]
    [InlineData("{ openssl x509 -in root; openssl x509 -in mid; openssl x509 -in all; openssl ec -in all; } >store")]
    [InlineData(@"{ printf '\357\273\277'; sed 's/$/\r/' all; } >store")]
    [InlineData("iconv -t UTF-16 all >store")]
    [InlineData(@"tr '\n' '\r' <all >store")]
    [InlineData(@"tr '\n' ' ' <all >store")]
    [InlineData("sed 's/^/    /' all >store")]
    [InlineData("{ sed 's/^/# /' root; cat all; } >store")]
    [InlineData(@"{ printf '{""pem"":""'; sed -z 's/\n/\\n/g' all; echo '""}'; } >store")]
    [InlineData("base64 all >store")]
    [InlineData("{ cat all; head -n 8 root | tail -n 3; } >store")]
    [InlineData($"{Export} -out store")]
    [InlineData($"{Export} -legacy -out store")]
    [InlineData($"{Export} | base64 -w0 >store")]
    [InlineData($"{Export} | openssl pkcs12 -passin pass:secret -passout pass:secret -out store")]
    [InlineData($"{Bundle} -out store; cp all key")]
    [InlineData($"{Bundle} -outform der -out store; cp all key")]
    [InlineData("for f in all mid; do openssl x509 -in $f -outform der; done >store; cp all key")]
    [InlineData($"{Separate} ec -in all -outform der -out key")]
    [InlineData($"{Separate} pkcs8 -topk8 -in all -outform der -passout pass:secret -out key")]
    [InlineData($"{Separate} pkcs8 -topk8 -in all -v1 PBE-SHA1-3DES -passout pass:secret -out key")]
    [InlineData($"{Separate} ec -in all -aes128 -passout pass:secret -out key")]
    [InlineData($"{Separate} ec -in all -aes192 -passout pass:secret -out key")]
    [InlineData($"{Separate} ec -in all -des3 -passout pass:secret -out key")]
    [InlineData($"{Sign} rsa:2048; cat mid c >store; openssl rsa -in k -traditional -aes256 -passout pass:secret >key")]
    public async Task A_keystore_gives_the_certificate_of_its_key_and_the_chain(string command)
    {
        SslStreamCertificateContext identity = await LoadAsync(command, "secret");

        Assert.Equal("CN=leaf", identity.TargetCertificate.Subject);
        Assert.True(identity.TargetCertificate.HasPrivateKey);
        Assert.Equal("CN=intermediate", Assert.Single(identity.IntermediateCertificates).Subject);
    }

    [Theory]
    [InlineData($"{Sign} ed25519; cat c k >store", null, "type Ed25519")]
    [InlineData($"{Sign} ed448; cat c k >all; {Export} -out store", "secret", "type Ed448")]
    [InlineData($"{Export} -out store", "wrong", "password")]
    [InlineData($"{Export} | head -c 300 >store", "secret", "truncated")]
    [InlineData($"{Separate} ec -in all -aes256 -passout pass:secret -out key", null, "is encrypted")]
    [InlineData($"{Separate} ec -in all -aes256 -passout pass:secret -out key", "wrong", "password of the private key")]
    [InlineData($"{Separate} pkcs8 -topk8 -in all -passout pass:secret -out key", "wrong", "password of the private")]
    [InlineData($"{Separate} pkcs8 -topk8 -in all -scrypt -passout pass:secret -out key", "secret", "scrypt")]
    [InlineData("cp chain store; cp root key", null, "does not belong to certificate 'CN=leaf'")]
    [InlineData("cp chain store", null, "no private key")]
    [InlineData("openssl req -new -key all -subj /CN=a -out store", null, "only: CERTIFICATE REQUEST")]
    [InlineData("head -n 8 all >store", null, "truncated")]
    [InlineData("sed '8s/./*/' all >store", null, "block 2 is corrupt")]
    [InlineData(@"printf '\376\355\376\355\0\0\0\2' >store", null, "keytool -importkeystore")]
    [InlineData(": >store", null, "is empty")]
    [InlineData("mkfifo store", null, "a pipe")]
    [InlineData(@"{ printf '# \374\n'; cat all; } >store", null, "not UTF-8 text: line 1")]
    [InlineData("iconv -t UTF-16LE all >store", null, "save it as UTF-8")]
    [InlineData("mkdir store", null, "is a directory")]
    public async Task An_unusable_keystore_names_the_cause(string command, string? password, string cause) =>
        Assert.Contains(cause, (await Assert.ThrowsAsync<IOException>(() => LoadAsync(command, password))).Message);

    [Theory]
    [InlineData("openssl x509 -in root -outform der -out store")]
    [InlineData("{ sed '8s/./*/' mid; cat root; } >store")]
    [InlineData("openssl x509 -in root -addtrust serverAuth -out store")]
    [InlineData("openssl crl2pkcs7 -nocrl -certfile root | sed s/PKCS7/CERTIFICATE/ >store")]
    [InlineData("openssl pkcs12 -export -nokeys -in root -passout pass:secret -out store")]
    [InlineData("openssl x509 -in root | sed /---/d >store")]
    public async Task A_truststore_gives_its_certificates(string command) => Assert.Equal(
        _files.Root.RawData,
        Assert.Single(Certificates.LoadTrust(await RunAsync(command), "secret").CustomTrustStore).RawData);

    private async Task<SslStreamCertificateContext> LoadAsync(string command, string? password)
    {
        string key = Path.Combine(_files.Folder, "key");
        return Certificates.LoadIdentity(await RunAsync(command), File.Exists(key) ? key : null, password);
    }

    private async Task<string> RunAsync(string command)
    {
        Requires.Programs("sh", "openssl");
        using Process shell = Process.Start(
            new ProcessStartInfo("sh", ["-ec", "sed '1,/END/d' all >chain; " + command])
            {
                WorkingDirectory = _files.Folder,
                RedirectStandardError = true,
            })!;
        string errors = await shell.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await shell.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.True(shell.ExitCode == 0, errors);
        return Path.Combine(_files.Folder, "store");
    }
}
