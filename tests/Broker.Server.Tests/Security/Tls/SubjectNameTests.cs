using System.Security.Cryptography.X509Certificates;
using Broker.Server.Configuration.Authentication;
using Broker.Server.Security.Tls;
using Xunit;

namespace Broker.Server.Tests.Security.Tls;

public sealed class SubjectNameTests
{
    private const string WithEmail = "1.2.840.113549.1.9.1=#16086140622e74657374,CN=app";

    // The expected names are the output of X500Principal.getName() in OpenJDK 17.
    [Theory]
    [InlineData("3010310e300c06035504030c05613d622363", @"CN=a\=b\#c")]
    [InlineData("30123110300e06035504030c0720206120622020", @"CN=\ \ a b\ \ ")]
    [InlineData("300e310c300a06035504030c03610062", @"CN=a\00b")]
    [InlineData("300f310d300b06035504030c04610d620d", "CN=a\rb\\\r")]
    [InlineData("301a3118301606035504030c0f612c622b6322645c653c663e673b68", @"CN=a\,b\+c\""d\\e\<f\>g\;h")]
    [InlineData("30123110300e06035504030c075ac3bc72696368", "CN=Zürich")]
    [InlineData("300b3109300706035504030c00", "CN=")]
    [InlineData("300f310d300b06035504031c040000005a", "CN=#1c040000005a")]
    [InlineData("300d310b3009060355040312023132", "CN=#12023132")]
    [InlineData("3010310e300c06035504031305615f622a40", "CN=a_b*@")]
    [InlineData("30223114300806035504030c01623008060355040b0c0161310a3008060355040a13016f", "O=o,CN=b+OU=a")]
    [InlineData("300c310a30080603550405130178", "2.5.4.5=#130178")]
    [InlineData("300c310a30080603550409130178", "STREET=x")]
    [InlineData("30133111300f060a0992268993f22c640119130178", "DC=x")]
    [InlineData("30123110300e06092a864886f70d010901130178", "1.2.840.113549.1.9.1=#130178")]
    public void A_name_equals_Javas(string encoded, string name) => Assert.Equal(name, Of(encoded));

    [Theory]
    [InlineData("300e310c300a060355040314035afc72")]
    [InlineData("3011310f300d06035504031e06005a00fc0072")]
    public void Older_string_types_lose_no_character(string encoded) => Assert.Equal("CN=Zür", Of(encoded));

    [Theory]
    [InlineData(WithEmail, "1.2.840.113549.1.9.1=*,CN=app", true)]
    [InlineData(WithEmail, "1.2.840.113549.1.9.1=a@b.test,CN=app", true)]
    [InlineData(WithEmail, "1.2.840.113549.1.9.1=c@b.test,CN=app", false)]
    [InlineData("2.5.4.5=#0c06612c434e3d62", "2.5.4.5=a,CN=b", false)]
    [InlineData("CN=a+OU=clients,OU=brokers", "CN=*,OU=brokers", false)]
    public void A_pattern_may_use_the_form_of_earlier_releases(string subject, string pattern, bool matches) =>
        Assert.Equal(matches, SubjectName.Matches(subject, pattern));

    [Theory]
    [InlineData("DEFAULT", WithEmail)]
    [InlineData("RULE:[0-9.]+=(.*),CN=.*/$1/", "a@b.test")]
    [InlineData("RULE:.*@b.test,.*/guest/,RULE:.*CN=(.*)/$1/", "guest")]
    [InlineData("RULE:[0-9.]+=#[0-9a-f]+,CN=(.*)/$1/,DEFAULT", "app")]
    public void A_mapping_rule_may_use_either_form(string rules, string user) =>
        Assert.Equal(user, PrincipalRules.Parse(rules)!.Apply(WithEmail, SubjectName.Former(WithEmail)));

    private static string Of(string hex) => SubjectName.Of(new X500DistinguishedName(Convert.FromHexString(hex)));
}
