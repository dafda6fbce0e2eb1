using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Sockets;

namespace Toystore.Node.Peers;

/// <summary>
/// A connection between two nodes under TLS, on top of a plain one. Its handshake succeeds with any certificate, so that a node which is
/// refused can be told why: nothing that arrives may be believed before <see cref="Problem"/> has returned null.
/// </summary>
/// <remarks>
/// A live connection can neither change its certificate nor be checked against a new authority. So it breaks after 25 hours, or when one of
/// its two certificates expires, and the side that connected replaces it an hour earlier. For the same reason no session is resumed.
/// </remarks>
internal sealed class TlsWire : PeerWire
{
    private static readonly TimeSpan LifeMin = TimeSpan.FromSeconds(3); // enough for a farewell, if a certificate has expired already
    private static readonly TimeSpan LifeMax = TimeSpan.FromHours(25);
    private static readonly TimeSpan ReplacedBeforeEnd = TimeSpan.FromHours(1);
    private static readonly TimeSpan BetweenReplacements = TimeSpan.FromMinutes(1);

    private readonly PeerWire _plain;
    private readonly PeerTls _tls;
    private readonly TimeProvider _time;
    private readonly SslStream _stream;
    private string? _certificateProblem = "is missing"; // what is wrong with the other side's certificate
    private long _began;
    private TimeSpan _life;
    private ITimer? _abortTimer;

    /// <summary>Takes over a plain connection, of which no byte has been consumed or written.</summary>
    public TlsWire(PeerWire plain, PeerTls tls, TimeProvider time)
    {
        _plain = plain;
        _tls = tls;
        _time = time;
        _stream = new SslStream(new WireStream(plain));
        Input = PipeReader.Create(
            _stream,
            new StreamPipeReaderOptions(bufferSize: FrameFormat.BulkBytesMin, minimumReadSize: 4096, leaveOpen: true)
        );
    }

    /// <inheritdoc/>
    public override PipeReader Input { get; }

    /// <inheritdoc/>
    public override string Remote => _plain.Remote;

    /// <inheritdoc/>
    public override CancellationToken Closed => _plain.Closed;

    /// <inheritdoc/>
    public override SocketLoop? Loop => _plain.Loop;

    /// <summary>
    /// The time until the next attempt to replace the connection: an hour before its end, and from then on every minute, since the
    /// certificate may be renewed late.
    /// </summary>
    public TimeSpan TimeToReplacement
    {
        get
        {
            var left = _life - _time.GetElapsedTime(_began);
            var soon = Math.Clamp(left.Ticks / 2, TimeSpan.TicksPerSecond, BetweenReplacements.Ticks);
            return TimeSpan.FromTicks(Math.Max((left - ReplacedBeforeEnd).Ticks, soon));
        }
    }

    /// <summary>
    /// True if the first bytes of a connection begin a TLS handshake: 16 03, and a byte above 0. The third byte of a plain hello is 0,
    /// since it begins with its length, of 8 KiB at most.
    /// </summary>
    public static bool Begins(in ReadOnlySequence<byte> first)
    {
        Span<byte> head = stackalloc byte[3];
        first.Slice(0, Math.Min(head.Length, first.Length)).CopyTo(head);
        return head is [0x16, 0x03, > 0];
    }

    /// <summary>Shakes hands as the side that has connected.</summary>
    /// <exception cref="AuthenticationException">The other side does not speak TLS, or not in a way that this side does.</exception>
    /// <exception cref="IOException">The connection has ended.</exception>
    public async Task ConnectAsync(CancellationToken cancellationToken)
    {
        var (own, trusted) = _tls.Certificate.Current();
        await _stream.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "",
                ClientCertificateContext = own,
                CertificateChainPolicy = trusted!.Policy(),
                RemoteCertificateValidationCallback = (_, shown, chain, errors) => NoteFlaws(shown, trusted.Flaws(chain, errors)),
                AllowTlsResume = false,
                AllowRenegotiation = false,
            },
            cancellationToken
        );
        BeginLife(own.TargetCertificate);
    }

    /// <summary>Shakes hands as the side that has accepted. Throws as <see cref="ConnectAsync"/> does.</summary>
    public async Task AcceptAsync(CancellationToken cancellationToken)
    {
        var (own, trusted) = _tls.Certificate.Current();
        await _stream.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions
            {
                ServerCertificateContext = own,
                ClientCertificateRequired = true,
                CertificateChainPolicy = trusted!.Policy(),
                RemoteCertificateValidationCallback = (_, shown, chain, errors) => NoteFlaws(shown, trusted.Flaws(chain, errors)),
                AllowTlsResume = false,
                AllowRenegotiation = false,
            },
            cancellationToken
        );
        BeginLife(own.TargetCertificate);
    }

    /// <summary>Returns the reason why the other side is not accepted as <paramref name="node"/>, in a sentence; null if it is.</summary>
    public string? Problem(ClusterId cluster, NodeId node) =>
        (_certificateProblem ?? _tls.NameProblem((X509Certificate2)_stream.RemoteCertificate!, cluster, node)) is { } problem
            ? $"The certificate of {node} {problem}."
            : null;

    /// <inheritdoc/>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> frames, CancellationToken cancellationToken) =>
        _stream.WriteAsync(frames, cancellationToken);

    /// <inheritdoc/>
    public override void Abort() => _plain.Abort();

    /// <inheritdoc/>
    public override void Dispose()
    {
        _abortTimer?.Dispose();
        _plain.Dispose();
        _stream.Dispose();
    }

    // Accepts every certificate, and records its flaws for Problem. The host name is not checked: a node is known by its id.
    private bool NoteFlaws(X509Certificate? shown, X509ChainStatusFlags flaws)
    {
        _certificateProblem =
            shown is null ? "is missing"
            : flaws == X509ChainStatusFlags.NoError ? null
            : TrustedAuthorities.Describe(flaws, "the other node's --peer-ca", "serverAuth and clientAuth");
        return true;
    }

    private void BeginLife(X509Certificate2 own)
    {
        var now = _time.GetUtcNow();
        var theirs = _stream.RemoteCertificate as X509Certificate2 ?? own;
        var life = new[] { LifeMax, new DateTimeOffset(own.NotAfter) - now, new DateTimeOffset(theirs.NotAfter) - now }.Min();
        _began = _time.GetTimestamp();
        _life = life > LifeMin ? life : LifeMin;
        _abortTimer = _time.CreateTimer(static wire => ((TlsWire)wire!).Abort(), this, _life, Timeout.InfiniteTimeSpan);
    }

    /// <summary>A plain connection as the stream that <see cref="SslStream"/> needs; asynchronous only.</summary>
    private sealed class WireStream(PeerWire wire) : Stream
    {
        private readonly Stream _input = wire.Input.AsStream(leaveOpen: true);

        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _input.ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            wire.WriteAsync(buffer, cancellationToken);

        public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask; // every write is sent at once

        public override void Flush() { }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
