using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Protocol;

namespace LogBroker.Server.Security;

/// <summary>
/// The entries of the certificate revocation lists in a file (RFC 5280, section 5). .NET cannot check a chain against such a file.
/// Signatures are not verified: the file is configuration, like that of the CAs, and it can only take trust away. Immutable.
/// </summary>
public sealed class RevocationList
{
    private const int FileBytesMax = 64 * 1024 * 1024;

    private readonly HashSet<(string Issuer, BigInteger Serial)> _revoked = [];
    private readonly Dictionary<string, DateTimeOffset> _nextUpdates = [];
    private readonly byte[] _hash;

    private RevocationList(string path, byte[] hash)
    {
        Path = path;
        _hash = hash;
    }

    internal string Path { get; }

    /// <summary>The number of revoked certificates.</summary>
    internal int Count => _revoked.Count;

    /// <summary>When the first of the CAs is due to publish a newer list.</summary>
    internal DateTimeOffset NextUpdate => _nextUpdates.Values.Min();

    /// <summary>Reads one list as DER, or several as PEM. Returns <paramref name="known"/> if the file has not changed.</summary>
    /// <exception cref="InvalidDataException">The file cannot be used; the message names the cause.</exception>
    internal static RevocationList Read(string path, RevocationList? known = null)
    {
        try
        {
            using FileStream stream = File.OpenRead(path);
            if (!stream.CanSeek || stream.Length is 0 or > FileBytesMax)
            {
                throw new InvalidDataException($"{path} is not a plain file of 1 to {FileBytesMax} bytes");
            }

            if (known is not null && SHA256.HashData(stream).AsSpan().SequenceEqual(known._hash))
            {
                return known;
            }

            byte[] content = new byte[stream.Length];
            stream.Position = 0;
            stream.ReadExactly(content);
            var list = new RevocationList(path, SHA256.HashData(content));
            foreach (var encoded in Decode(content))
            {
                list.Add(encoded);
            }

            return list;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new InvalidDataException($"{path} cannot be read: {e.Message}", e);
        }
        catch (Exception e) when (e is AsnContentException or CryptographicException or FormatException)
        {
            throw new InvalidDataException($"{path} is truncated, or is not a CRL in DER or PEM (-----BEGIN X509 CRL-----)", e);
        }
    }

    /// <summary>Names the first revoked certificate of a path, or returns null.</summary>
    internal string? ProblemOf(IEnumerable<X509Certificate2> path) => path
        .Where(one => _revoked.Contains((one.IssuerName.Name, new BigInteger(one.SerialNumberBytes.Span, isBigEndian: true))))
        .Select(one => $"the certificate {ShownValue.Of(one.Subject)} with the serial number {one.SerialNumber} is revoked")
        .FirstOrDefault();

    /// <summary>A damaged PEM block must fail the whole file, where <see cref="PemEncoding"/> would skip it.</summary>
    private static byte[][] Decode(byte[] content)
    {
        using var reader = new StreamReader(new MemoryStream(content));
        return reader.ReadToEnd().Split("-----BEGIN X509 CRL-----") is [_, _, ..] blocks
            ? [.. blocks.Skip(1).Select(block => Convert.FromBase64String(block.Split("-----END")[0]))]
            : [content];
    }

    private static DateTimeOffset? ReadTime(AsnReader fields)
    {
        if (IsNext(fields, Asn1Tag.UtcTime))
        {
            return fields.ReadUtcTime();
        }

        return IsNext(fields, Asn1Tag.GeneralizedTime) ? fields.ReadGeneralizedTime() : null;
    }

    private static bool IsNext(AsnReader fields, Asn1Tag tag) => fields.HasData && fields.PeekTag() == tag;

    private void Add(byte[] encoded)
    {
        var whole = new AsnReader(encoded, AsnEncodingRules.BER);
        AsnReader fields = whole.ReadSequence().ReadSequence();
        whole.ThrowIfNotEmpty();

        // The optional version and the signature's algorithm come before the issuer, and the time of issue after it.
        if (IsNext(fields, Asn1Tag.Integer))
        {
            fields.ReadInteger();
        }

        fields.ReadSequence();
        string issuer = new X500DistinguishedName(fields.ReadEncodedValue().Span).Name;
        _ = ReadTime(fields) ?? throw new AsnContentException();
        DateTimeOffset next = ReadTime(fields) ?? DateTimeOffset.MaxValue;
        _nextUpdates[issuer] = _nextUpdates.TryGetValue(issuer, out DateTimeOffset other) && other > next ? other : next;
        AsnReader? entries = IsNext(fields, Asn1Tag.Sequence) ? fields.ReadSequence() : null;
        while (entries is { HasData: true })
        {
            _revoked.Add((issuer, entries.ReadSequence().ReadInteger()));
        }
    }
}
