using System.Text;
using LogBroker.Mirror.Source.Client;
using LogBroker.Mirror.Source.Configuration;

namespace LogBroker.Client.Tests.MirrorSource;

public sealed class PropertiesTests
{
    private const string Plain = "security.protocol=sasl_plaintext\nsasl.mechanism=PLAIN\n";

    [Theory]
    [InlineData("a=b\r\nc=d\r\n", "b")]
    [InlineData("c=d\ra:b\r", "b")]
    [InlineData("\ufeffa b", "b")]
    [InlineData(" \ta\u00a0=\tb  ", "b")]
    [InlineData("a==b:c#d", "=b:c#d")]
    [InlineData("a", "")]
    [InlineData("a=x\na=b", "b")]
    [InlineData("a=b \\\r\n   c\\ \n #d\\", "b c#d")]
    [InlineData("a=b\\\\\nc=d", "b\\")]
    [InlineData("# comment \\\na=b\n!a=c", "b")]
    [InlineData(@"\u0061=\u00e4\t\:\q\\u", "ä\t:q\\u")]
    [InlineData(@"a\=b=c", null)]
    public void Reads_the_syntax_of_Java(string text, string? value) =>
        Assert.Equal(value, new JavaProperties("f", Encoding.UTF8.GetBytes(text))["a"]);

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void Obeys_a_byte_order_mark(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        Assert.Equal("wäs", new JavaProperties("f", [.. encoding.Preamble, .. encoding.GetBytes("a=wäs\r\n")])["a"]);
    }

    [Fact]
    public void Refuses_ISO_8859_1() => SourceAssert.IsRefused(
        "a.properties is not UTF-8 text; save it as UTF-8", () => new JavaProperties("a.properties", Encoding.Latin1.GetBytes("a=wäs")));

    [Theory]
    [InlineData("\\\n username=\"u\" \\\n password=\"a;b=c //d\";", "a;b=c //d")]
    [InlineData("password = 'a\"b' /* note */ username = u ; // note", "a\"b")]
    [InlineData("""username="u" password="a\\"b\\\\c\\101";""", "a\"b\\cA")]
    [InlineData("""username\="u" password\=p-1""", "p-1")]
    public void Reads_the_login_module(string options, string password)
    {
        SaslCredentials sasl = ScriptedBroker.OptionsOf(Plain, "sasl.jaas.config=a.Module required " + options).Sasl!;
        Assert.Equal(("u", password), (sasl.User, sasl.Password));
    }

    [Theory]
    [InlineData("\nsecurity.protocol=TLS", "source.properties, line 2: security.protocol is \"TLS\"; use PLAINTEXT")]
    [InlineData("security.protocol=SASL_SSL\\\n" + SourceAssert.Jaas, "hidden")]
    [InlineData("security.protocol=SSL\nssl.keystore.location=a\\\nssl.key.password hunter2", "does not exist")]
    [InlineData("security.protocol=SASL_SSL", "its default, Kerberos, is not supported; use PLAIN")]
    [InlineData(Plain + "sasl.mechanism=GSSAPI", "Kerberos is not supported; use PLAIN")]
    [InlineData(Plain + "sasl.mechanism=AWS_MSK_IAM", "\"AWS_MSK_IAM\", which is not supported")]
    [InlineData(Plain, "sasl.jaas.config is not set")]
    [InlineData(Plain + "sasl.jaas.config=M required username=u\npassword=hunter2;", "has no password")]
    [InlineData(Plain + "sasl.jaas.config=M required username=u password=\"hunter2;", "invalid syntax")]
    [InlineData(Plain + "sasl.jaas.config=M required username=u password=\u201chunter2\u201d;", "straight quotes")]
    [InlineData(Plain + "config.providers=env\nsasl.jaas.config=${env:JAAS}", "config provider")]
    [InlineData("security.protocol=SASL_SSL\nsasl.mechanisms=GSSAPI", "line 2: sasl.mechanisms is GSSAPI")]
    [InlineData(Plain + "sasl.password=hunter2", "sasl.username is not set")]
    [InlineData("security.protocol=SSL\nssl.ca.location=none.pem", "ssl.ca.location \"none.pem\" does not exist")]
    [InlineData("security.protocol=SSL\nssl.key.location=a.key", "ssl.key.location is not supported; name one PEM file")]
    [InlineData(@"ssl.key.password=\uhunter2", @"line 1: \u needs four")]
    [InlineData("request.timeout.ms=5s", "is \"5s\"; use a number")]
    [InlineData("ab\0\0", "not a text file")]
    public void An_invalid_properties_file_is_refused_with_the_reason(string text, string cause) =>
        SourceAssert.IsRefused(cause, () => ScriptedBroker.OptionsOf(text));

    [Fact]
    public void Reads_the_spelling_of_librdkafka()
    {
        SaslCredentials sasl = ScriptedBroker.OptionsOf(
            "security.protocol=sasl_ssl", "sasl.mechanisms=PLAIN", "sasl.username=u", "sasl.password=p=1", "ssl.ca.location=probe").Sasl!;
        Assert.Equal(("PLAIN", "u", "p=1"), (sasl.Mechanism, sasl.User, sasl.Password));
    }

    [Fact]
    public void Names_an_unreadable_file()
    {
        SourceAssert.IsRefused("is a directory", () => SourceOptions.Load(AppContext.BaseDirectory));
        SourceAssert.IsRefused("none.properties does not exist", () => SourceOptions.Load("none.properties"));
    }

    [Fact]
    public void Reads_bootstrap_servers() =>
        Assert.Equal([new("k_1", 9092), new("::1", 1)], BrokerAddress.ParseList("SASL_SSL://k_1:9092, [::1]:1,"));

    [Theory]
    [InlineData("")]
    [InlineData("kafka1")]
    [InlineData("kafka1:0")]
    [InlineData("kafka1:65536")]
    [InlineData("user:hunter2@kafka1:9092")]
    public void Refuses_an_invalid_address(string servers) => SourceAssert.IsRefused("HOST:PORT", () => BrokerAddress.ParseList(servers));
}
