import { Service } from 'wamp-service';

const service = new Service();

export async function GET() {
  if (service.state === 'stopped') service.start();
  return new Response(await service.call('com.example.greet', ['world'], { timeout: 600_000 }));
}
